// A time series line chart.

import { useEffect, useRef } from "preact/hooks";
import uPlot from "uplot";
import { type Figure, moment } from "../format.ts";

interface ChartProps {
  readonly names: readonly string[];
  /** Seconds since 1970, then the values of each name. */
  readonly data: uPlot.AlignedData;
  readonly text: (value: Figure) => string;
}

const COLORS = ["#4c6ef5", "#12b886"];
const HEIGHT = 190;
const SPAN_MIN_SECONDS = 60;
const AXIS: uPlot.Axis = {
  stroke: "#7d8799",
  grid: { stroke: "#7d879926", width: 1 },
  ticks: { show: false },
};

export function Chart(props: ChartProps) {
  const box = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot>();
  useEffect(() => {
    const element = box.current!;
    const size = () => ({ width: element.clientWidth, height: HEIGHT });
    const made = plot.current = new uPlot(
      { ...size(), ...optionsOf(props) },
      props.data,
      element,
    );
    const observer = new ResizeObserver(() => made.setSize(size()));
    observer.observe(element);
    return () => {
      observer.disconnect();
      made.destroy();
    };
  }, []);
  useEffect(() => plot.current!.setData(props.data), [props.data]);
  return <div class="chart" ref={box} />;
}

function optionsOf(
  { names, text }: ChartProps,
): Omit<uPlot.Options, "width" | "height"> {
  const time = (seconds: Figure) =>
    seconds ? moment(seconds * 1000).slice(-8) : "–";
  // Shows the value at the pointer, or else the latest.
  const legend =
    (show: ChartProps["text"]): uPlot.Series.Value =>
    ({ data }, _value, series, index) =>
      show(data[series][index ?? data[0].length - 1]);
  return {
    cursor: { y: false, drag: { x: false }, points: { show: false } },
    scales: {
      x: {
        range: ({ data: [times] }) => {
          const last = times[times.length - 1];
          return [Math.min(times[0], last - SPAN_MIN_SECONDS), last];
        },
      },
      y: { range: (_plot, _min, max) => [0, Math.max(max * 1.15, 10)] },
    },
    axes: [
      { ...AXIS, size: 28, space: 100, values: (_, ticks) => ticks.map(time) },
      { ...AXIS, size: 72, values: (_, ticks) => ticks.map(text) },
    ],
    series: [
      { label: "At", value: legend(time) },
      ...names.map((label, index) => ({
        label,
        stroke: COLORS[index],
        fill: `${COLORS[index]}1a`,
        width: 2,
        value: legend(text),
      })),
    ],
  };
}
