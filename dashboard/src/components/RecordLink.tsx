import { recordHref } from "../lib/route";
import { visible } from "../lib/visible";
import { Text } from "./Text";

/** Names a record by its key, or by its id if the key is not known. */
export function RecordLink({ id, recordKey }: { id: string; recordKey?: string | null }) {
  return (
    <a class="row-link clamp" href={recordHref(id)} title={recordKey ? visible(recordKey) : undefined}>
      <Text value={recordKey?.trim() ? recordKey : id} mono />
    </a>
  );
}
