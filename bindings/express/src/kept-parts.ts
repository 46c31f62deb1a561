// SPDX-License-Identifier: Apache-2.0
// What a receipt keeps of a response.
import { gunzipSync, gzipSync } from "node:zlib";
import { type Content, headerOf } from "./response";
import type { Message } from "./wire";

const MAX_BODY_BYTES = 1 << 20;
const MAX_HEADER_BYTES = 32 << 10;
const MAX_INFLATED_BYTES = 16 << 20;
/** With a digest of the whole body, a masked copy would let a reader try passwords. */
const BODY_DIGEST = /^(etag|content-md5|(content-|repr-)?digest)$/i;
const TEXT_MEMBER = /"([\w-]{3,24})"(\s*:\s*)"(?!\**")[^"\\]*(?:\\.[^"\\]*)*"/g;

/** What the gateway has said about an attempt. */
export type Run = Pick<Message, "attempt" | "omitted" | "secrets">;

/** The gateway sends the same names with each request. */
let lastSearch: { list: string; pattern: RegExp } | undefined;

/** One search for the names is much faster than a look at each member, and most responses have no secret. */
function mayHaveSecret(text: string, secrets: string[]): boolean {
  const list = secrets.join();
  if (lastSearch?.list !== list) {
    const names = secrets.filter((name) => /^[a-z0-9]*$/.test(name)).map((name) => name.replace(/./g, "$&[_-]*"));
    lastSearch = { list, pattern: new RegExp(`"[_-]*(?:${names.join("|")})"`, "i") };
  }
  return lastSearch.pattern.test(text);
}

/** A failure keeps its body with asterisks, because a bare status would tell its retry that it is done. */
function keptBody(content: Content, secrets: string[]): Buffer | null {
  const isCompressed = headerOf(content, "Content-Encoding") === "gzip";
  let text;
  try {
    text = (isCompressed ? gunzipSync(content.body, { maxOutputLength: MAX_INFLATED_BYTES }) : content.body).toString(
      "latin1",
    );
  } catch {
    return null;
  }
  if (!/^\s*[[{]/.test(text) || !mayHaveSecret(text, secrets)) return content.body;
  const masked = text.replace(TEXT_MEMBER, (member, name: string, colon: string) =>
    secrets.includes(name.toLowerCase().replace(/[_-]/g, "")) ? `"${name}"${colon}"***"` : member,
  );
  if (masked === text) return content.body;
  const body = Buffer.from(masked, "latin1");
  return content.status < 400 ? null : isCompressed ? gzipSync(body) : body;
}

/** Returns the status, the headers and the body. Without a body, the receipt has only the status. */
export function keptParts(content: Content, { omitted, secrets }: Run): unknown[] {
  const pairs = content.headers
    .filter(([name]) => !omitted.includes(name.toLowerCase()))
    .flatMap(([name, values]) => [values].flat().map((value) => [name, String(value)]));
  const fits = content.body.length <= MAX_BODY_BYTES && pairs.flat().join("").length <= MAX_HEADER_BYTES;
  const body = fits ? keptBody(content, secrets) : null;
  const kept = body === content.body ? pairs : pairs.filter(([name]) => !BODY_DIGEST.test(String(name)));
  return [content.status, JSON.stringify(body ? kept : []), body];
}
