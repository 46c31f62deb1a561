// SPDX-License-Identifier: Apache-2.0
// The HTTP side of the receipt protocol, version 1.
import { createHmac, timingSafeEqual } from "node:crypto";
import type { IncomingMessage, ServerResponse } from "node:http";

export const ACKNOWLEDGEMENT = "Nebis-Receipt";
export const NO_WRITES = ["Nebis-Receipt-Writes", "none"] as const;
export const RUN_PATH = "/_nebis/receipts/v1/run";

export interface Message {
  action: string;
  method: string;
  attempt: string;
  path: string;
  query: string;
  signature: string;
  /** The headers that the receipt leaves out, in lower case. */
  omitted: string[];
  /** The JSON members whose texts it leaves out, in lower case and without `_` and `-`. */
  secrets: string[];
}

function takeHeader(req: IncomingMessage, name: string): string {
  const value = String(req.headers[name] ?? "");
  // Node computes these two from rawHeaders when they are first read, so they come first.
  for (const headers of [req.headers, req.headersDistinct]) Reflect.deleteProperty(Object(headers) as object, name);
  req.rawHeaders = req.rawHeaders.filter((_, index, all) => all[index - (index % 2)]?.toLowerCase() !== name);
  return value;
}

/** Removes the protocol's headers from a request to one of its paths. Any other request has no message. */
export function takeMessage(req: IncomingMessage): Message | undefined {
  const [, action, query = ""] = /^\/_nebis\/receipts\/v1\/(table|run|close)(\?.*)?$/.exec(req.url ?? "") ?? [];
  if (!action) return undefined;
  return {
    action,
    query,
    method: req.method ?? "",
    attempt: takeHeader(req, "nebis-receipt-id"),
    path: takeHeader(req, "nebis-receipt-path"),
    signature: takeHeader(req, "nebis-receipt-signature"),
    omitted: takeHeader(req, "nebis-receipt-omit").toLowerCase().split(/[ ,]+/),
    secrets: takeHeader(req, "nebis-receipt-secrets").split(/[ ,]+/),
  };
}

export function isSigned({ action, method, attempt, path, signature }: Message, secrets: string[]): boolean {
  const text = [action, method, attempt, path].join("\n");
  const matches = (secret: string) =>
    timingSafeEqual(createHmac("sha256", secret).update(text, "latin1").digest(), Buffer.from(signature, "hex"));
  return /^[0-9a-f]{64}$/.test(signature) && secrets.some(matches);
}

export function isWellFormed({ action, method, attempt, path }: Message): boolean {
  if (action === "table") return method === "GET";
  if (!/^[0-9]{10}-[0-9a-f]{16}-[0-9a-f]{32}$/.test(attempt)) return false;
  return action === "close" ? method === "POST" : /^\/[^?#\t ]*$/.test(path);
}

export function reply(res: ServerResponse, status: number, word: string, text: string): void {
  res.statusCode = status;
  res.setHeader(ACKNOWLEDGEMENT, word);
  res.setHeader("Content-Type", status === 200 ? "application/json" : "text/plain");
  res.setHeader("Cache-Control", "no-store");
  res.end(text);
}
