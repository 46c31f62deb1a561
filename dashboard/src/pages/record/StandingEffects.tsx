import type { Standing } from "../../api/types";
import { Card } from "../../components/Layout";
import { stepLabel } from "../../components/RequestSummary";
import { type Column, Table } from "../../components/Table";
import { Text } from "../../components/Text";
import { t } from "../../i18n";
import { count } from "../../lib/format";
import { recordHref } from "../../lib/route";

export function StandingEffects({ standing }: { standing: Standing }) {
  const columns: Column<Standing["effects"][number]>[] = [
    {
      title: t.steps.step,
      kind: "main",
      cell: ({ step, item }) => <Text value={stepLabel({ name: step, item })} mono />,
    },
    { title: t.standing.stepKey, cell: ({ key }) => <Text value={key} mono /> },
  ];
  return (
    <Card
      title={t.standing.title(count(standing.count))}
      about={<a href={recordHref(standing.request)}>{t.standing.request}</a>}
    >
      <Table columns={columns} rows={standing.effects} rowKey={({ key }) => key} />
    </Card>
  );
}
