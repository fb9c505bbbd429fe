/** Generates a pod and its life: how it starts, what happens while it runs, and how it ends. */
import { type Container, isSidecar } from '@kubelab/api';
import { must } from '@kubelab/component-base';
import { Dice } from './dice.ts';
import { ROOT_IMAGE, USER_IMAGE } from './images.ts';
import {
  addProbe,
  type Claims,
  command,
  container,
  FOLDER,
  NAME,
  podSpec,
  PROBES,
  type Spec,
} from './manifest.ts';

export type Step =
  /** Waits until a line of the pod's summary starts with this regular expression. */
  | { readonly do: 'await'; readonly line: string }
  /** Records the whole status. */
  | { readonly do: 'status'; readonly as: string }
  /** Records what a container sees. */
  | { readonly do: 'look'; readonly container: string; readonly as: string }
  | { readonly do: 'send'; readonly container: string; readonly words: readonly (string | number)[] }
  | { readonly do: 'patch'; readonly patch: object; readonly subresource?: string }
  /** Acts on the pod's ConfigMap and Secret. */
  | { readonly do: 'sources'; readonly verb: 'create' | 'change' | 'delete' }
  /** Gives the kubelet time for something that the API does not show. */
  | { readonly do: 'pause' }
  | { readonly do: 'delete'; readonly gracePeriodSeconds?: number };

export interface Scenario {
  readonly index: number;
  /** The names of the obstacle, the incidents and the ending. */
  readonly title: string;
  readonly spec: Spec;
  readonly claims: Claims;
  readonly hasSources: boolean;
  readonly steps: readonly Step[];
}

/** A scenario while it is being generated. */
class Story {
  readonly dice: Dice;
  readonly claims: Claims = {};
  readonly spec: Spec;
  readonly main: Container;
  /** The container that starts first. */
  readonly first: Container;
  readonly steps: Step[] = [];
  hasSources = true;
  state: 'running' | 'blocked' | 'finished' = 'running';
  readonly #restarts = new Map<string, number>();

  constructor(dice: Dice) {
    this.dice = dice;
    this.spec = podSpec(dice, this.claims);
    this.main = must(this.spec.containers[0]);
    this.first = this.spec.initContainers[0] ?? this.main;
  }

  add(...steps: Step[]): void {
    this.steps.push(...steps);
  }

  await(line: string): void {
    this.add({ do: 'await', line });
  }

  send({ name }: Container, ...words: (string | number)[]): void {
    this.add({ do: 'send', container: name, words });
  }

  look({ name }: Container, as: string): void {
    this.add({ do: 'look', container: name, as });
  }

  exit(target: Container, code: number): void {
    this.send(target, 'exit', code, ...this.dice.some(0.3, ['farewell']));
  }

  /** Makes the kubelet sync the pod now, instead of within a minute or two. */
  touch(): void {
    this.add({ do: 'patch', patch: { metadata: { annotations: { note: `step ${this.steps.length}` } } } });
  }

  setImage({ name }: Container, image: string): void {
    const list = name === 'main' ? 'containers' : 'initContainers';
    this.add({ do: 'patch', patch: { spec: { [list]: [{ name, image }] } } });
  }

  /** Waits for a container to run, and lets its startup and readiness probes fail before they pass. */
  start(target: Container): void {
    const running = `${target.name} #${this.#restarts.get(target.name) ?? 0} running`;
    this.await(running);
    this.send(target, 'ping');
    for (const [kind, word, flag] of [
      ['startupProbe', 'Startup', 'started'],
      ['readinessProbe', 'Readiness', 'started ready'],
    ] as const) {
      if (target[kind] === undefined) continue;
      this.await(`event ${target.name} Warning Unhealthy ${word}`);
      this.send(target, 'pass', PROBES[kind]);
      this.await(`${running} ${flag}`);
    }
  }

  restart(target: Container): void {
    this.#restarts.set(target.name, (this.#restarts.get(target.name) ?? 0) + 1);
    this.start(target);
  }

  /** Follows the main container after it has exited. */
  afterExit(isRestarted: boolean): void {
    if (isRestarted) return this.restart(this.main);
    this.await('main #\\d terminated');
    for (const other of this.spec.containers.slice(1)) this.exit(other, 0);
    this.state = 'finished';
  }

  allowRestarts(): void {
    if (this.spec.restartPolicy === 'Never') this.spec.restartPolicy = 'Always';
  }

  /** Waits until the pod is blocked, and then removes the obstacle in about half of the pods. */
  blocked(line: string, repair?: () => void): void {
    this.await(`${this.first.name} #0 waiting`);
    this.await(line);
    this.add({ do: 'status', as: 'blocked' });
    if (repair !== undefined && this.dice.chance(0.5)) repair();
    else this.state = 'blocked';
  }

  mount(source: object): void {
    const name = `extra-${this.spec.volumes.length}`;
    this.spec.volumes.push({ name, ...source });
    this.main.volumeMounts?.push({ name, mountPath: `/v/${name}` });
  }

  mountSource(): void {
    this.mount(this.dice.pick<object>({ configMap: { name: NAME } }, { secret: { secretName: NAME } }));
  }
}

/** What can keep a pod from starting. */
export const OBSTACLES: Record<string, (story: Story) => void> = {
  'missing volume source'(story) {
    story.hasSources = false;
    story.mountSource();
    story.blocked('event pod Warning FailedMount', () => story.add({ do: 'sources', verb: 'create' }));
  },
  'missing host path'(story) {
    story.mount({ hostPath: { path: `${FOLDER}/absent`, type: story.dice.pick('Directory', 'File') } });
    story.blocked('event pod Warning FailedMount');
  },
  'missing key'(story) {
    story.first.env?.push({ name: 'NEEDED', valueFrom: { configMapKeyRef: { name: NAME, key: 'absent' } } });
    story.blocked('\\w+ #0 waiting CreateContainerConfigError');
  },
  'missing image'(story) {
    story.first.image = 'kubelab.test/pods:absent';
    story.blocked('\\w+ #0 waiting ErrImageNeverPull', () => story.setImage(story.first, ROOT_IMAGE));
  },
  'forbidden root'(story) {
    story.spec.securityContext = {};
    story.first.securityContext = { runAsNonRoot: true };
    story.blocked('\\w+ #0 waiting CreateContainerConfigError');
  },
  'delayed readiness probe'(story) {
    const { main } = story;
    Object.assign(story.spec, { initContainers: [] });
    delete main.lifecycle?.postStart;
    delete main.readinessProbe;
    addProbe(story.dice, main, 'startupProbe');
    story.start(main);
    main.readinessProbe = { tcpSocket: { port: 'main' }, initialDelaySeconds: 600 };
    story.add({ do: 'status', as: 'blocked' });
    story.state = 'blocked';
  },
  'missing program'(story) {
    Object.assign(story.spec, { restartPolicy: 'Never', initContainers: [] });
    Object.assign(story.main, { command: ['/absent'], lifecycle: {} });
    story.state = 'finished';
  },
  'failing postStart hook'(story) {
    Object.assign(story.spec, { restartPolicy: 'Never', initContainers: [] });
    const script = 'until grep -q start /test/journal; do sleep 1; done; exit 1';
    story.main.lifecycle = { postStart: { exec: { command: ['sh', '-c', script] } } };
    story.state = 'finished';
  },
};

/** An incident adapts the pod's spec, and returns a function that adds its steps. */
type Incident = (story: Story) => () => void;

const otherImage = ({ image }: Container) => (image === USER_IMAGE ? ROOT_IMAGE : USER_IMAGE);

/** Incidents that leave the main container running. */
export const CHANGES: Record<string, Incident> = {
  'changed sources'(story) {
    story.mountSource();
    return () => {
      story.add({ do: 'sources', verb: 'change' }, { do: 'pause' });
      if (story.main.readinessProbe === undefined) story.touch();
      else loseReadiness(story);
      story.add({ do: 'pause' });
    };
  },
  'changed labels'(story) {
    story.mount({ downwardAPI: { items: [{ path: 'labels', fieldRef: { fieldPath: 'metadata.labels' } }] } });
    return () => {
      story.add({ do: 'patch', patch: { metadata: { labels: { version: 'two' } } } }, { do: 'pause' });
    };
  },
  'lost readiness'(story) {
    addProbe(story.dice, story.main, 'readinessProbe');
    return () => loseReadiness(story);
  },
  'debug container': (story) => () => {
    const { resources: _, ...debug } = container(story.dice, 'debug', []);
    const target = story.spec.shareProcessNamespace
      ? {}
      : story.dice.fields(0.5, { targetContainerName: 'main' });
    const patch = { spec: { ephemeralContainers: [{ ...debug, ...target }] } };
    story.add({ do: 'patch', patch, subresource: 'ephemeralcontainers' });
    story.start(debug);
    story.look(debug, 'at first');
    story.exit(debug, story.dice.pick(0, 1));
    story.await('debug #0 terminated');
  },
  resize(story) {
    story.main.resources = {
      requests: { cpu: '10m', memory: '8Mi' },
      limits: { cpu: '500m', memory: '64Mi' },
    };
    const resources = { limits: { cpu: '600m', ...story.dice.fields(0.5, { memory: '96Mi' }) } };
    const patch = { spec: { containers: [{ name: 'main', resources }] } };
    return () => {
      story.add({ do: 'patch', patch, subresource: 'resize' });
      story.await('main cpu 600m');
    };
  },
};

function loseReadiness(story: Story): void {
  story.send(story.main, 'fail', PROBES.readinessProbe);
  story.await('Ready False');
  story.send(story.main, 'pass', PROBES.readinessProbe);
}

/**
 * Incidents that may stop a container. A pod has at most one, so that its back-off does not depend on timing.
 */
export const FAILURES: Record<string, Incident> = {
  exit: (story) => () => {
    const code = story.dice.pick(0, 1, 42);
    const { restartPolicy } = story.spec;
    story.exit(story.main, code);
    story.afterExit(restartPolicy === 'Always' || (restartPolicy === 'OnFailure' && code !== 0));
  },
  'crash loop'(story) {
    story.allowRestarts();
    return () => {
      story.exit(story.main, 1);
      story.restart(story.main);
      story.await('Ready True');
      story.exit(story.main, 2);
      story.await('main #1 (terminated|waiting)');
      story.touch();
      story.await('main #1 waiting CrashLoopBackOff');
      if (story.dice.chance(0.4)) story.setImage(story.main, otherImage(story.main));
      story.restart(story.main);
    };
  },
  'sidecar exit'(story) {
    const { initContainers } = story.spec;
    if (!initContainers.some(isSidecar))
      initContainers.push({ ...container(story.dice, 'sidecar', []), restartPolicy: 'Always' });
    const sidecar = must(initContainers.find(isSidecar));
    return () => {
      story.exit(sidecar, story.dice.pick(0, 1));
      story.restart(sidecar);
    };
  },
  'failing liveness probe'(story) {
    addProbe(story.dice, story.main, 'livenessProbe');
    return () => {
      for (let kills = 0; kills < 2 && story.state === 'running'; kills++) {
        story.send(story.main, 'fail', PROBES.livenessProbe);
        story.afterExit(story.spec.restartPolicy !== 'Never');
      }
    };
  },
  'probe of an unknown port'(story) {
    story.main.livenessProbe = { httpGet: { port: 'absent' }, periodSeconds: 5, failureThreshold: 1 };
    return () => story.await('event main Warning Unhealthy Liveness');
  },
  'liveness probe that is not due'(story) {
    story.main.livenessProbe = { tcpSocket: { port: 1 }, periodSeconds: 3600, failureThreshold: 1 };
    return () => story.add({ do: 'pause' });
  },
  'crash without sources'(story) {
    story.allowRestarts();
    story.mountSource();
    return () => {
      story.add({ do: 'sources', verb: 'delete' }, { do: 'pause' });
      story.exit(story.main, 1);
      story.restart(story.main);
      story.await('event pod Warning FailedMount');
    };
  },
  'new image'(story) {
    story.allowRestarts();
    return () => {
      story.setImage(story.main, otherImage(story.main));
      story.restart(story.main);
    };
  },
};

function startContainers(story: Story): void {
  const { dice, spec } = story;
  for (const each of [...spec.initContainers, ...spec.containers]) {
    story.start(each);
    story.look(each, 'at first');
    const isInit = spec.initContainers.includes(each) && !isSidecar(each);
    // The container after a sidecar starts at the same time, so a sidecar's changes would race with its
    // mounts.
    if (!isSidecar(each) && dice.chance(0.7))
      story.send(each, 'write', dice.pick(700, 1777, 775), dice.pick('1000:1000', '4321'));
    if (!isInit) continue;
    story.add({ do: 'status', as: `during ${each.name}` });
    if (dice.chance(0.08)) {
      story.state = 'blocked';
      return;
    }
    if (dice.chance(0.25)) {
      story.exit(each, 3);
      if (spec.restartPolicy === 'Never') {
        story.state = 'finished';
        return;
      }
      story.restart(each);
    }
    story.exit(each, 0);
  }
  story.await('Ready True');
  story.add({ do: 'status', as: 'when ready' });
}

/** Ends the pod, and returns the name of the ending. */
function end(story: Story): string {
  const { dice, spec, main } = story;
  let ending = 'deletion';
  if (story.state === 'running' && spec.restartPolicy !== 'Always' && dice.chance(0.4)) {
    story.exit(main, spec.restartPolicy === 'Never' ? dice.pick(0, 1) : 0);
    story.afterExit(false);
  }
  if (story.state === 'finished') ending = 'completion';
  // Kubernetes waits two minutes for a pod's volumes before it looks at the deadline.
  else if (dice.chance(0.2) && !JSON.stringify(story.steps).includes('FailedMount')) {
    story.add({ do: 'patch', patch: { spec: { activeDeadlineSeconds: 1 } } });
    ending = 'deadline';
  }
  if (ending !== 'deletion') {
    story.await('phase (Succeeded|Failed)');
    story.await('PodReadyToStartContainers False');
    story.add({ do: 'status', as: 'when finished' });
  } else if (story.state === 'running' && !spec.initContainers.some(isSidecar) && dice.chance(0.2)) {
    main.command = command('main', 'ignore');
    spec.terminationGracePeriodSeconds = 8;
    ending = 'ignored signal';
  }
  story.add({ do: 'delete', ...dice.fields(0.2, { gracePeriodSeconds: 15 }) });
  return ending;
}

export function generate(seed: number, index: number): Scenario {
  const dice = new Dice(seed, index);
  const story = new Story(dice);
  const choose = <T>(probability: number, table: Record<string, T>) =>
    dice.some(probability, [dice.pick(...Object.entries(table))]);
  const obstacles = choose(0.2, OBSTACLES);
  const chosen = obstacles.length > 0 ? [] : [...choose(0.5, CHANGES), ...choose(0.6, FAILURES)];
  const incidents = chosen.map(([name, prepare]) => ({ name, happen: prepare(story) }));
  const names = obstacles.map(([name]) => name);
  const isRunning = () => story.state === 'running';
  for (const [, block] of obstacles) {
    story.spec.containers = [story.main];
    block(story);
  }
  if (isRunning()) startContainers(story);
  for (const { name, happen } of isRunning() ? incidents : []) {
    names.push(name);
    happen();
    if (!isRunning()) break;
    story.await('Ready True');
    story.add({ do: 'status', as: `after ${name}` });
    story.look(story.main, `after ${name}`);
  }
  const title = [...names, end(story)].join(', ');
  const { spec, claims, hasSources, steps } = story;
  return { index, title, spec, claims, hasSources, steps };
}
