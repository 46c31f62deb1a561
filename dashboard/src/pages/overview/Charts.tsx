import { useState } from "preact/hooks";
import { answers, type Stats } from "../../api/types";
import { Chart } from "../../components/Chart";
import { Card } from "../../components/Layout";
import { t } from "../../i18n";
import { compactCount, count, localTime, percent } from "../../lib/format";

/** Returns what both charts need, and the step under the pointer. */
function useTimeAxis({ series, step_millis }: Stats) {
  const [index, onHover] = useState<number>();
  const point = index === undefined ? undefined : series[index];
  return {
    axis: { times: series.map(({ time }) => Date.parse(time)), step: step_millis, onHover },
    point,
    time: point && localTime(point.time).slice(5, 16),
  };
}

export function AnswersChart({ stats }: { stats: Stats }) {
  const { axis, point, time } = useTimeAxis(stats);
  const step = stats.step_millis >= 86_400_000 ? "day" : stats.step_millis >= 3_600_000 ? "hour" : "minute";
  const series = answers.map((answer) => ({
    color: `--${answer}`,
    values: stats.series.map((counts) => counts[answer]),
  }));
  return (
    <Card title={t.overview.byAnswer} about={time ?? t.overview.per[step]}>
      <Chart {...axis} kind="bars" label={t.overview.byAnswer} series={series} formatValue={compactCount} />
      <dl class="legend">
        {answers.map((answer) => (
          <div title={t.answerMeanings[answer]} style={{ "--swatch": `var(--${answer})` }}>
            <dt>{t.answers[answer]}</dt>
            <dd>{count((point ?? stats.totals)[answer])}</dd>
          </div>
        ))}
      </dl>
    </Card>
  );
}

export function RateChart({ stats }: { stats: Stats }) {
  const { axis, point, time } = useTimeAxis(stats);
  const values = stats.series.map((step) => (step.requests > 0 ? step.duplicate_rate : null));
  return (
    <Card
      title={t.fields.duplicateRate}
      about={point && [time, point.requests > 0 ? percent(point.duplicate_rate) : "–"].join(" · ")}
    >
      <Chart
        {...axis}
        kind="line"
        label={t.fields.duplicateRate}
        series={[{ color: "--replays", values }]}
        formatValue={percent}
      />
    </Card>
  );
}
