import type { Counts } from "../../api/types";
import type { Range } from "../../components/Filters";
import { t } from "../../i18n";
import { useShell } from "../../lib/context";
import { count, duration, limitedCount, percent } from "../../lib/format";
import { href } from "../../lib/route";

interface TileProps {
  title: string;
  link: string;
  value?: string;
  note?: string;
  urgent?: boolean;
}

function Tile({ title, link, value = "–", note, urgent }: TileProps) {
  return (
    <a class={urgent ? "card tile warning" : "card tile"} href={link}>
      <span>{title}</span>
      <strong>{value}</strong>
      <small>{note}</small>
    </a>
  );
}

export function Tiles({ totals, range, operation }: { totals?: Counts; range: Range; operation?: string }) {
  const status = useShell().status.data;

  function backlog(kind: "unknown" | "processing", noteIfNone: string) {
    // Without all stores, a count of 0 would be a false comfort.
    if (!status || status.backends.some((backend) => backend.kind === "store" && !backend.available)) return {};
    const chosen = (row: { operation: string }) => !operation || row.operation === operation;
    const sum = (rows: typeof status.open) => rows.reduce((sum, row) => sum + row.records, 0);
    const open = (kind === "unknown" ? status.problems : status.open.filter((row) => row.status === kind)).filter(
      chosen,
    );
    // A processing record whose lease has ended is not running. It needs a decision.
    const abandoned = kind === "processing" ? sum(status.abandoned.filter(chosen)) : 0;
    const records = Math.max(0, sum(open) - abandoned);
    const oldest = Math.max(0, ...open.map((row) => row.oldest_millis));
    const age = abandoned > 0 ? undefined : t.overview.oldest(duration(oldest));
    return {
      value: limitedCount(records, status.count_limit),
      note: records > 0 ? age : noteIfNone,
      urgent: kind === "unknown" && records > 0,
    };
  }

  return (
    <div class="tiles">
      <Tile
        title={t.overview.problems}
        link={href("unknown", { operation })}
        {...backlog("unknown", t.overview.nothingToSettle)}
      />
      <Tile
        title={t.fields.requests}
        link={href("records", { operation, from: range })}
        value={totals && count(totals.requests)}
        note={t.overview.inRange(t.ranges[range])}
      />
      <Tile
        title={t.fields.duplicateRate}
        link={href("duplicates", { operation, range })}
        value={totals && percent(totals.duplicate_rate)}
        note={totals && t.overview.duplicates(count(totals.duplicates))}
      />
      <Tile
        title={t.overview.processing}
        link={href("records", { operation, status: "processing" })}
        {...backlog("processing", t.overview.idle)}
      />
    </div>
  );
}
