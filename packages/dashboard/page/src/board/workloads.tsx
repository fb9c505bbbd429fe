import type { WorkloadCount } from '../../../src/core/workloads.ts';
import { useShowMore } from '../shell/show-more.tsx';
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

const SHOWN_AT_FIRST = 40;

export function Workloads({ workloads, services, choice, onChoose }: Props) {
  const selecting = services.filter(({ spec }) => Object.keys(spec?.selector ?? {}).length > 0);
  const [shownWorkloads, moreWorkloads] = useShowMore(workloads, SHOWN_AT_FIRST, 'workloads');
  const [shownServices, moreServices] = useShowMore(selecting, SHOWN_AT_FIRST, 'Services');
  if (workloads.length === 0 && selecting.length === 0) return <FirstSteps />;
  const toggle = (lit: Lit) => () => onChoose(choice?.key === lit.key ? undefined : lit);
  return (
    <section class="workloads" aria-label="Workloads and Services">
      <p class="label">Select a workload to highlight its pods</p>
      <ul>
        {shownWorkloads.map((workload) => (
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
        {shownServices.map((service) => {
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
      {moreWorkloads} {moreServices}
    </section>
  );
}
