import type { WorkloadCount } from '../../../src/core/workloads.ts';
import { FirstSteps } from './demo.tsx';
import type { ServiceObject } from './types.ts';

/** The pods that are highlighted on the board: a workload's pods or a Service's backends. */
export interface Lit {
  readonly key: string;
  readonly service?: ServiceObject;
}

interface Props {
  readonly workloads: readonly WorkloadCount[];
  readonly services: readonly ServiceObject[];
  readonly choice: Lit | undefined;
  readonly onChoose: (choice: Lit | undefined) => void;
}

/** The board shows at most this many workloads; the objects page lists them all. */
const SHOWN_MAX = 40;

export function Workloads({ workloads, services, choice, onChoose }: Props) {
  const selecting = services.filter(({ spec }) => Object.keys(spec?.selector ?? {}).length > 0);
  if (workloads.length === 0 && selecting.length === 0) return <FirstSteps />;
  const toggle = (lit: Lit) => () => onChoose(choice?.key === lit.key ? undefined : lit);
  return (
    <section class="workloads" aria-label="Workloads and Services">
      <p class="label">Select a workload to highlight its pods</p>
      <ul>
        {workloads.slice(0, SHOWN_MAX).map((workload) => (
          <li key={workload.key}>
            <button
              type="button"
              class="workload"
              aria-pressed={choice?.key === workload.key}
              onClick={toggle({ key: workload.key })}
            >
              <span class={`lamp tone-${workload.readyCount === workload.podCount ? 'ready' : 'starting'}`} />
              <b title={workload.key}>{workload.name}</b>
              <span>
                {workload.readyCount}/{workload.podCount}
              </span>
            </button>
          </li>
        ))}
        {selecting.slice(0, SHOWN_MAX).map((service) => {
          const { uid = '', name } = service.metadata;
          return (
            <li key={uid}>
              <button
                type="button"
                class="workload"
                aria-pressed={choice?.key === uid}
                onClick={toggle({ key: uid, service })}
              >
                <b>{name}</b>
                <span class="kind">Service</span>
              </button>
            </li>
          );
        })}
      </ul>
    </section>
  );
}
