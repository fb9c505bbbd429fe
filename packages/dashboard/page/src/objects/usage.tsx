import { quantityValue } from '@kubelab/api/quantity';
import { errorMessage, harmless } from '@kubelab/component-base/errors';
import { useEffect, useRef, useState } from 'preact/hooks';
import type UPlot from 'uplot';
import { ApiError, kube } from '../api/http.ts';
import { poll } from '../api/poll.ts';
import { Command, commandLine } from '../shell/command.tsx';
import type { Target } from './target.ts';

interface Metrics {
  readonly usage?: Usage;
  readonly containers?: readonly { readonly usage: Usage }[];
}
interface Usage {
  readonly cpu: string;
  readonly memory: string;
}

const POLL_MS = 5000;
const POINTS_MAX = 360;
const MIB = 1024 * 1024;
/** The minimum time span of the chart, so that the first points appear at its right edge. */
const SPAN_SECONDS_MIN = 120;
const HEIGHT_PX = 180;

/**
 * CPU and memory charts. They start empty when the view is opened, because the metrics API has no history.
 */
export function Usage({ target: { kind, namespace, name } }: { readonly target: Target }) {
  const path =
    kind.resource === 'nodes'
      ? `/apis/metrics.k8s.io/v1beta1/nodes/${name}`
      : `/apis/metrics.k8s.io/v1beta1/namespaces/${namespace}/pods/${name}`;
  const [problem, setProblem] = useState<string | undefined>();
  const [now, setNow] = useState({ cpu: '', memory: '' });
  const cpu = useRef<HTMLDivElement>(null);
  const memory = useRef<HTMLDivElement>(null);
  useEffect(() => {
    const data: [number[], number[], number[]] = [[], [], []];
    const curves = Promise.all([import('uplot'), import('uplot/dist/uPlot.min.css')]).then(
      ([{ default: Chart }]) => [makeCurve(Chart, cpu.current), makeCurve(Chart, memory.current)] as const,
    );
    const stop = poll(async () => {
      try {
        const metrics = await kube<Metrics>(path);
        const parts = metrics.usage === undefined ? (metrics.containers ?? []) : [{ usage: metrics.usage }];
        const sum = (of: keyof Usage) =>
          parts.reduce((total, { usage }) => total + (quantityValue(usage[of]) ?? 0), 0);
        data[0].push(Date.now() / 1000);
        data[1].push(sum('cpu') * 1000);
        data[2].push(sum('memory') / MIB);
        if (data[0].length > POINTS_MAX) for (const series of data) series.shift();
        const [cpuCurve, memoryCurve] = await curves;
        cpuCurve.chart.setData([data[0], data[1]]);
        memoryCurve.chart.setData([data[0], data[2]]);
        setProblem(undefined);
        setNow({
          cpu: `${Math.round(data[1].at(-1) ?? 0)} millicores`,
          memory: `${Math.round(data[2].at(-1) ?? 0)} MiB`,
        });
      } catch (error) {
        const isMissing = error instanceof ApiError && error.code === 404;
        const prefix =
          error instanceof ApiError && error.code === 403 ? 'You may not read these metrics. ' : '';
        setProblem(isMissing ? 'No metrics are available yet.' : prefix + errorMessage(error));
        setNow({ cpu: '', memory: '' });
      }
      return POLL_MS;
    });
    return () => {
      stop();
      curves.then(
        (both) => both.forEach(({ close }) => close()),
        harmless('the view has shown the error, and has no chart to close'),
      );
    };
  }, [path]);
  return (
    <div class="usage">
      {problem !== undefined && <p class="notice">{problem}</p>}
      <section class="card block">
        <h2>
          CPU <small>{now.cpu}</small>
        </h2>
        <div ref={cpu} />
      </section>
      <section class="card block">
        <h2>
          Memory <small>{now.memory}</small>
        </h2>
        <div ref={memory} />
      </section>
      <Command text={commandLine('kubectl', 'top', kind.singularName, name, namespace && '-n', namespace)} />
    </div>
  );
}

function makeCurve(Chart: typeof UPlot, box: HTMLElement | null) {
  const style = getComputedStyle(document.documentElement);
  const isDark = style.colorScheme.includes('dark') || matchMedia('(prefers-color-scheme: dark)').matches;
  const lineColour = isDark ? '#8fa0ac' : '#5b6b77';
  const axis = { stroke: lineColour, grid: { stroke: `${lineColour}22` }, ticks: { show: false } };
  const options: UPlot.Options = {
    width: box?.clientWidth ?? 600,
    height: HEIGHT_PX,
    series: [{}, { stroke: '#4a73ff', width: 2, fill: '#4a73ff1a' }],
    scales: {
      x: { range: (_, from, to) => [Math.min(from, to - SPAN_SECONDS_MIN), to] },
      y: { range: (_, _least, most) => [0, Math.max(1, most * 1.2)] },
    },
    axes: [axis, axis],
    legend: { show: false },
    cursor: { show: false },
  };
  const chart = new Chart(options, [[], []], box ?? undefined);
  const observer = new ResizeObserver(([entry]) =>
    chart.setSize({ width: entry?.contentRect.width ?? 600, height: HEIGHT_PX }),
  );
  if (box !== null) observer.observe(box);
  const close = () => {
    observer.disconnect();
    chart.destroy();
  };
  return { chart, close };
}
