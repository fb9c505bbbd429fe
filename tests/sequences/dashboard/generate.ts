/** Generates the sequence of a seed. Pure. */
import { must, seededRandom } from '@kubelab/component-base';
import { BUILT_IN_KINDS, CUSTOM_KINDS } from './objects.ts';
import { MAP_LIST, MAP_PAGE, NAMESPACE, type Sequence, type Step, WEB_PAGE } from './sequence.ts';

const STEP_COUNT = 14;

const PATHS = [
  'board',
  'store',
  WEB_PAGE,
  `${WEB_PAGE}?tab=yaml`,
  `${WEB_PAGE}?tab=logs`,
  MAP_PAGE,
  MAP_LIST,
  `objects/-/v1/pods?namespace=${NAMESPACE}`,
  'objects/-/v1/nodes',
];

export function generate(driver: 'hollow', seed: number): Sequence {
  const random = seededRandom(seed);
  const oneOf = <const T>(...items: readonly T[]) => must(items[random.int(items.length)]);
  const flag = () => random.int(2) === 0;
  const role = oneOf('admin', 'admin', 'admin', 'edit', 'view');

  const network = (): Step => ({
    do: 'network',
    is: oneOf('fine', 'slow', 'slow', 'failing', 'failing', 'down'),
  });
  const looking: (() => Step)[] = [
    network,
    () => ({ do: 'open', path: oneOf(...PATHS) }),
    () => ({ do: oneOf('reload', 'back') }),
    () => ({ do: 'change', is: oneOf('replicas', 'image', 'recreated', 'data') }),
    () => ({ do: 'visit', name: oneOf(...(flag() ? CUSTOM_KINDS : BUILT_IN_KINDS)), at: random.int(1e6) }),
  ];
  const editing: (() => Step)[] = [
    () => ({ do: 'scale', replicas: oneOf(-2, 1, 2, 3) }),
    () => oneOf<Step>({ do: 'restart', isDouble: flag() }, { do: 'roll back' }),
    () => ({ do: 'delete', isDouble: flag(), isRecreated: flag() }),
    () => ({
      do: 'edit',
      text: `text-${random.int(1e6)}`,
      ...(flag() && { detour: oneOf('tab', 'reload') }),
    }),
    () => ({ do: 'create', name: `made-${random.int(1e6)}`, isDouble: flag() }),
  ];
  const operating: (() => Step)[] = [
    () => ({ do: oneOf('cordon', 'kill') }),
    () => ({ do: 'travel', is: oneOf('jump', 'drag', 'key', 'undone') }),
    () => ({ do: 'travel', is: oneOf('jump', 'undone') }),
  ];

  const choices = [...looking, ...(role === 'view' ? [] : editing), ...(role === 'admin' ? operating : [])];
  const steps = [network()];
  while (steps.length < STEP_COUNT) {
    const step = oneOf(...choices)();
    // A fault takes a while, and a second one could be confused with the first one's stopwatch.
    if (step.do !== 'kill' || !steps.some((each) => each.do === 'kill')) steps.push(step);
  }
  return { driver, isLight: true, ...(role !== 'admin' && { role }), steps };
}
