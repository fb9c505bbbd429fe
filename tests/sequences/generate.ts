/**
 * Generates the sequence of a seed. It proposes random steps, and keeps those that the model allows. Pure.
 */
import { must } from '@kubelab/component-base';
import { Dice } from '../pods/dice.ts';
import { advance } from './allowed.ts';
import { hasContainers, type Model, noLab, settingOf, UNDO } from './model.ts';
import {
  type Driver,
  type Entry,
  type Interruption,
  NODE_FILES,
  type Sequence,
  type Step,
  type Up,
  VERSION_5,
  VERSION_6,
} from './sequence.ts';
import { SETTING_NAMES, SETTINGS, type SettingName, type Settings } from './settings.ts';

const STEPS = 13;
const REPAIRS = { down: 'start', paused: 'resume', cut: 'reconnect' } as const;
const CONTROL_PLANE = ['etcd-1', 'apiserver-1', 'lb-1', 'scheduler-1', 'controller-manager-1'];

export function generate(driver: Driver, seed: number): Sequence {
  return new Generator(driver, seed).sequence();
}

class Generator {
  readonly #dice: Dice;
  readonly #setup: Model['setup'];
  readonly #steps: Step[] = [];
  #models: Model[];
  #count = 0;

  constructor(driver: Driver, seed: number) {
    const dice = new Dice(seed, ['hollow', 'netns', 'docker'].indexOf(driver));
    const release = dice.chance(0.25) && dice.pick(VERSION_5, VERSION_6);
    this.#setup = {
      driver,
      ...(release && { release }),
      ...(dice.chance(0.8) && { isLight: true }),
      ...(dice.chance(0.6) && { timings: dice.pick('lab', 'light', 'light', 'repair') }),
      ...(release !== VERSION_5 && dice.chance(0.35) && { isMinikube: true }),
    };
    this.#dice = dice;
    this.#models = [noLab(this.#setup)];
  }

  sequence(): Sequence {
    while (this.#steps.length === 0) this.#add(this.#sometimesInterrupted(this.#up(), 0.1));
    if (hasContainers(this.#lab)) this.#add({ do: 'load' });
    if (this.#dice.chance(0.8)) this.#add(this.#pod());

    if (this.#setup.release !== undefined) {
      const length = this.#steps.length + 3;
      while (this.#steps.length < length) this.#add(this.#anyStep());
      if (this.#lab.phase === 'running' && this.#dice.chance(0.3)) this.#add({ do: 'stop' });
      this.#add({ do: 'update' });
    }

    while (this.#steps.length < STEPS) {
      const step = this.#anyStep();
      const restartsMembers = advance(this.#models, step)?.some(({ mayRestart }) => mayRestart.length > 0);
      this.#add(this.#sometimesInterrupted(step, restartsMembers && step.do !== 'reset' ? 0.5 : 0.25));
    }

    // Show the effects of the last steps.
    if (this.#lab.unfinished !== undefined || this.#lab.phase === 'stopped') this.#add({ do: 'up' });
    this.#add(this.#sometimesInterrupted({ do: 'down' }, 0.3));
    return { ...this.#setup, steps: this.#steps };
  }

  get #lab(): Model {
    return must(this.#models.at(-1));
  }

  #add(step: Step): void {
    const next = advance(this.#models, step);
    if (next === undefined) return;

    this.#models = next;
    this.#steps.push(step);
  }

  #anyStep(): Step {
    const [dice, lab] = [this.#dice, this.#lab];
    const { contents, faults, saves, backup } = lab;
    if (lab.phase === 'absent') return backup && dice.chance(0.9) ? { do: 'restore' } : this.#up();

    const [node, text] = [this.#node(), `v${++this.#count}`];
    const member = dice.chance(0.65) ? node : dice.pick(...CONTROL_PLANE);
    const [broken, fault] = dice.pick([node, 'down'] as const, ...Object.entries(faults));
    const earlier = dice.pick(...this.#steps.filter((step) => step.do === 'up'));
    const addon = dice.pick(...SETTING_NAMES.filter((name) => SETTINGS[name].addon));
    const choices: [weight: number, step: Step][] = [
      [18, this.#up()],
      [3, { do: 'up' }],
      [3, { do: 'up', ...(earlier.file && { file: earlier.file }) }],
      [3, { do: 'stop' }],
      [lab.phase === 'stopped' || lab.unfinished ? 12 : 2, { do: 'start' }],
      [9, { do: dice.pick('stop', 'stop', 'kill', 'kill', 'pause', 'cut'), member }],
      [fault === 'down' ? 15 : 50, { do: REPAIRS[fault], member: broken }],
      [7, { do: 'remove', node, ...(dice.chance(0.3) && { isForced: true }) }],
      [7, { do: 'save', name: dice.pick('one', 'two') }],
      [9, { do: 'reset', name: dice.pick('first-ready', ...Object.keys(saves)) }],
      [4, { do: 'reset', name: UNDO }],
      [2, { do: 'backup' }],
      [backup ? 12 : lab.unfinished ? 1 : 0, { do: 'down' }],
      [1, { do: 'load' }],
      [1, { do: 'join' }],
      [8, { do: 'leave' }],
      [9, { do: 'minikube addons', settings: this.#changed([addon]) }],
      [2, { do: 'minikube node add' }],
      [8, { do: `minikube node ${dice.pick('stop', 'stop', 'start', 'delete')}`, node }],
      [5, { do: 'configmap', name: dice.pick('a', 'b'), ...(dice.chance(0.7) && { text }) }],
      [3, this.#pod()],
      [1, { do: 'delete pod', name: dice.pick('none', ...Object.keys(contents.pods)) }],
      [2, { do: 'scale', replicas: dice.pick(1, 2) }],
      [2, { do: 'expose' }],
      [2, { do: 'label', node, text }],
      [3, { do: 'write volume', node, text }],
      [8, { do: 'write file', node, path: dice.pick(...NODE_FILES), text }],
      [2, { do: 'edit kubeconfig', ...(dice.chance(0.5) && { switchesUser: true }) }],
    ];
    return dice.pick(...choices.flatMap(([weight, step]) => Array<Step>(weight).fill(step)));
  }

  #node(): string {
    return this.#dice.pick(...this.#lab.contents.nodes).name;
  }

  #pod(): Step {
    return { do: 'run pod', name: `pod-${++this.#count}`, node: this.#node() };
  }

  #up(): Up {
    const [dice, lab] = [this.#dice, this.#lab];
    const names = dice.some(0.14, SETTING_NAMES);
    const extras = {
      ...(dice.chance(0.05) && { apiservers: 2 }),
      ...(dice.chance(0.1) && { mergesKubeconfig: true }),
    };

    // Nodes are the most expensive part of a lab, unless they are hollow and share a process.
    const areCheap = lab.setup.isLight && !hasContainers(lab);
    const { length } = lab.contents.nodes;
    const first = areCheap ? dice.pick(2, 3) : dice.pick(1, 2, 2);
    const count = length === 0 ? first : length + Number(dice.chance(areCheap || length < 2 ? 0.3 : 0.08));

    if (dice.chance(0.35)) {
      const flags = this.#changed(names.length > 0 ? names : [dice.pick(...SETTING_NAMES)]);
      return { do: 'up', flags, ...(count > length && { nodes: count }), ...extras };
    }
    const settings = names.length > 0 && dice.chance(0.6) && { settings: this.#changed(names) };
    const entries = Array.from({ length: count }, (_, at) => this.#entry(lab.contents.nodes[at]?.name));
    const nodes = dice.chance(0.15) ? entries.toReversed() : entries;
    return { do: 'up', file: { nodes, ...settings }, ...extras };
  }

  /** Usually gives each setting another value than it has. */
  #changed(names: readonly SettingName[]): Settings {
    const isWanted = (name: SettingName, value: string) =>
      value !== settingOf(this.#lab, name) || this.#dice.chance(0.2);
    return Object.fromEntries(
      names.map((name) => [
        name,
        this.#dice.pick(...SETTINGS[name].values.filter((value) => isWanted(name, value))),
      ]),
    );
  }

  #entry(existing: string | undefined): Entry {
    const dice = this.#dice;
    const isNamed = dice.chance(existing === undefined || existing.startsWith('node-') ? 0.25 : 0.75);
    const labels = dice.fields(0.6, { tier: dice.pick('web', 'db', 'batch'), rack: dice.pick('a', 'b') });
    const taints = dice.some(0.7, [
      `dedicated=${dice.pick('db', 'ci')}:${dice.pick('NoSchedule', 'PreferNoSchedule')}`,
    ]);
    const ofContainers = {
      mounts: dice.some(0.5, ['a', 'b']),
      ports: dice.some(0.7, [`port-${++this.#count}`]),
    };
    return {
      ...(isNamed && { name: existing ?? dice.pick('alpha', 'beta', 'gamma', 'delta') }),
      ...(dice.chance(0.7) && { labels }),
      ...(dice.chance(0.3) && { taints }),
      ...(hasContainers(this.#lab) && dice.fields(0.3, ofContainers)),
    };
  }

  /**
   * Keeps the step as it is if it cannot be interrupted, so that such steps are no rarer than their weight
   * says.
   */
  #sometimesInterrupted(step: Step, probability: number): Step {
    const dice = this.#dice;
    if (!dice.chance(probability)) return step;

    // A quick command has about ten effects. One that starts a lab has about a hundred.
    const most = /^(up|start|reset|restore|minikube addons)$/.test(step.do)
      ? dice.pick(14, 14, 25, 90)
      : dice.pick(6, 14);
    const interruption: Interruption = {
      signal: dice.pick('SIGINT', 'SIGKILL'),
      at: dice.pick(...Array.from({ length: most }, (_, at) => at + 1)),
      ...(dice.chance(0.25) && { delayMs: dice.pick(2, 20, 200) }),
      ...(dice.chance(0.6) && { isRepeated: true }),
    };
    return advance(this.#models, { ...step, interruption }) ? { ...step, interruption } : step;
  }
}
