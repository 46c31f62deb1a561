import type { ComponentChildren } from "preact";
import type { Stats } from "../api/types";
import type { Query } from "../api/useQuery";
import { t } from "../i18n";
import { useShell } from "../lib/context";
import { Card } from "./Layout";
import { Empty, Loaded, Notice } from "./States";

/** Shows figures if any requests were counted, and otherwise says why there are none. */
export function Figures({ query, children }: { query: Query<Stats>; children: (stats: Stats) => ComponentChildren }) {
  const { analysis } = useShell().session;
  const [title, help] = analysis ? [t.figures.empty, t.figures.emptyHelp] : [t.figures.off, t.figures.offHelp];
  return (
    <Loaded query={query}>
      {(stats) => (
        <>
          {stats.truncated && (
            <Notice tone="warning" title={t.figures.truncated}>
              {t.figures.truncatedHelp}
            </Notice>
          )}
          {stats.totals.requests > 0 ? (
            children(stats)
          ) : (
            <Card>
              <Empty icon="overview" title={title} help={help} />
            </Card>
          )}
        </>
      )}
    </Loaded>
  );
}
