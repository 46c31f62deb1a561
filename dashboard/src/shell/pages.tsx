import { Card } from "../components/Layout";
import { Empty } from "../components/States";
import { t } from "../i18n";
import type { Route } from "../lib/route";
import { Audit } from "../pages/Audit";
import { Duplicates } from "../pages/Duplicates";
import { Operations } from "../pages/Operations";
import { Overview } from "../pages/overview/Overview";
import { RecordPage } from "../pages/record/Record";
import { Records } from "../pages/records/Records";
import { Unknown } from "../pages/Unknown";

/** In the order of the menu and of the keys 1 to 6. */
export const pages = [
  { name: "overview", path: "", View: Overview },
  { name: "unknown", path: "unknown", View: Unknown },
  { name: "records", path: "records", View: Records },
  { name: "operations", path: "operations", View: Operations },
  { name: "duplicates", path: "duplicates", View: Duplicates },
  { name: "audit", path: "audit", View: Audit },
] as const;

/** The entry of the menu that a route belongs to. */
export const sectionOf = (route: Route) => pages.find(({ path }) => path === route.path.split("/")[0]);

export function CurrentPage({ route }: { route: Route }) {
  const id = /^records\/([0-9a-f]{16})$/i.exec(route.path)?.[1]?.toLowerCase();
  if (id) return <RecordPage key={id} id={id} />;
  const page = pages.find(({ path }) => path === route.path);
  if (page) return <page.View query={route.query} />;
  return (
    <Card>
      <Empty icon="search" title={t.shell.noPage} help={t.shell.noPageHelp} />
    </Card>
  );
}
