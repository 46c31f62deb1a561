import { useRef, useState } from "preact/hooks";
import type { Verb } from "../api/bulk";
import { asApiError, post } from "../api/client";
import type { RecordFilter } from "../api/types";
import { Icon } from "../components/Icon";
import { explain } from "../components/States";
import { t } from "../i18n";
import { useShell } from "../lib/context";
import { percent } from "../lib/format";

const maxFileBytes = 32 << 20;
/** In base64, this stays below the 1 MB that the server and most proxies allow for a request. */
const pieceBytes = 700_000;

/** Returns the id of the upload. The server decodes the text, because a browser cannot detect its encoding. */
async function upload(file: File, onProgress: (share: number) => void): Promise<string> {
  let id: string | undefined;
  let offset = 0;
  do {
    onProgress(offset / Math.max(file.size, 1));
    const piece = new Uint8Array(await file.slice(offset, offset + pieceBytes).arrayBuffer());
    const content = btoa(Array.from(piece, (byte) => String.fromCharCode(byte)).join(""));
    ({ id } = await post<{ id: string }>("bulk/uploads", { id, offset, content }));
    offset += pieceBytes;
  } while (offset < file.size);
  return id;
}

export function FileButton({ verb, label, filter }: { verb: Verb; label: string; filter?: RecordFilter }) {
  const { session, startBulk, notify } = useShell();
  const picker = useRef<HTMLInputElement>(null);
  const [sent, setSent] = useState<number>();
  if (session.role !== "operator" || filter?.archive) return null;

  async function open(input: HTMLInputElement) {
    const file = input.files?.[0];
    if (!file) return;
    try {
      if (file.size > maxFileBytes) notify(t.bulk.tooLarge);
      else startBulk({ verb, filter, file: { name: file.name, id: await upload(file, setSent) } });
    } catch (error) {
      const unreadable = error instanceof DOMException && error.name !== "TimeoutError";
      notify(unreadable ? t.bulk.unreadable : explain(asApiError(error)).title);
    }
    setSent(undefined);
    input.value = ""; // the same file can be chosen again after a correction
  }

  return (
    <>
      <button disabled={sent !== undefined} onClick={() => picker.current?.click()}>
        <Icon name="upload" />
        {sent === undefined ? label : t.bulk.uploading(percent(sent))}
      </button>
      <input ref={picker} type="file" hidden onChange={(event) => void open(event.currentTarget)} />
    </>
  );
}
