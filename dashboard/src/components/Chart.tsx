import { useEffect, useLayoutEffect, useRef } from "preact/hooks";
import uPlot from "uplot";
import { localTime } from "../lib/format";
import { isDark } from "../lib/preferences";

export interface Series {
  /** The name of a CSS variable. */
  color: string;
  values: (number | null)[];
}

interface ChartProps {
  label: string;
  /** Bars are stacked; a line has one series. */
  kind: "bars" | "line";
  /** In milliseconds, `step` apart. */
  times: number[];
  step: number;
  series: Series[];
  formatValue: (value: number) => string;
  onHover: (index?: number) => void;
}

const day = 86_400_000;
const wholeSteps = [1, 10, 100, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9].flatMap((size) => [size, 2 * size, 5 * size]);

/** Returns running sums, the highest first, so that each bar is drawn over the taller ones. */
function stacked(series: Series[]): Series[] {
  let below: Series["values"] = [];
  return series
    .map(({ color, values }) => {
      below = values.map((value, index) => (value ?? 0) + (below[index] ?? 0));
      return { color, values: below };
    })
    .reverse();
}

function timeLabel(time: number): string {
  const text = localTime(time);
  return text.endsWith("00:00:00") ? text.slice(5, 10) : text.slice(11, 16);
}

/** A value without a neighbour is part of no line, so it needs a point. */
function isolatedPoints(plot: uPlot, series: number): number[] {
  const values = Array.from(plot.data[series] ?? []);
  const has = (index: number) => typeof values[index] === "number";
  return [...values.keys()].filter((index) => has(index) && !has(index - 1) && !has(index + 1));
}

function plotOptions(element: HTMLElement, props: { readonly current: ChartProps }, colors: string[]): uPlot.Options {
  const style = getComputedStyle(element);
  const css = (name: string) => style.getPropertyValue(name);
  const bars = props.current.kind === "bars";
  const axis = { stroke: css("--muted"), font: `11px ${style.fontFamily}`, ticks: { show: false } };
  const margin = () => (bars ? props.current.step / 2 : 0);
  return {
    width: element.clientWidth,
    height: element.clientHeight,
    ms: 1,
    padding: [10, 14, 0, 0],
    legend: { show: false },
    cursor: { y: false, drag: { x: false, y: false }, points: { show: false } },
    hooks: { setCursor: [(plot) => props.current.onHover(plot.cursor.idx ?? undefined)] },
    scales: {
      x: { range: (_, first, last) => [first - margin(), last + margin()] },
      y: { range: (_, __, highest) => [0, Math.max(highest * 1.1, bars ? 4 : 0.04)] },
    },
    axes: [
      {
        ...axis,
        size: 28,
        space: (_, __, first, last) => (last - first > 3 * day ? 90 : 64),
        grid: { show: false },
        values: (_, times) => times.map(timeLabel),
      },
      {
        ...axis,
        size: 48,
        space: 36,
        ...(bars && { incrs: wholeSteps }),
        grid: { stroke: css("--line"), width: 1 },
        values: (_, values) => values.map(props.current.formatValue),
      },
    ],
    series: [
      {},
      ...colors.map(css).map((color) =>
        bars
          ? { fill: color, width: 0, paths: uPlot.paths.bars?.({ size: [0.72, 48] }), points: { show: false } }
          : {
              stroke: color,
              fill: `${color}1f`,
              width: 2,
              points: { size: 7, fill: color, show: false, filter: isolatedPoints },
            },
      ),
    ],
  };
}

export function Chart(props: ChartProps) {
  const element = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot>(null);
  const latest = useRef(props);
  latest.current = props;

  const series = props.kind === "bars" ? stacked(props.series) : props.series;
  const colors = series.map(({ color }) => color).join();
  const dark = isDark();

  useLayoutEffect(() => {
    const parent = element.current;
    if (!parent) return;
    const created = new uPlot(plotOptions(parent, latest, colors.split(",")), undefined, parent);
    const observer = new ResizeObserver(() =>
      created.setSize({ width: parent.clientWidth, height: parent.clientHeight }),
    );
    observer.observe(parent);
    plot.current = created;
    return () => {
      observer.disconnect();
      created.destroy();
    };
  }, [colors, dark]);

  useEffect(() => plot.current?.setData([props.times, ...series.map(({ values }) => values)]));

  return <div ref={element} class={`chart ${props.kind}`} role="img" aria-label={props.label} />;
}
