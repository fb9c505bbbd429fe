/**
 * Generates the sequence of a seed. Pure. Commands are expensive and writes are cheap, so a sequence is one
 * or two episodes, each of which changes data around a command and then shows what the command has kept.
 */
import { must } from '@kubelab/component-base';
import { Dice } from '../../pods/dice.ts';
import { UNDO } from '../model.ts';
import { advance } from './allowed.ts';
import { type Lab, type Model, nodesOf, noLab } from './model.ts';
import { type DataSequence, type Fault, type NodeName, type Step, VERSION_7, VOLUMES } from './sequence.ts';

const FAULTS_MAX = 2;
const PODS_MAX = 2;

export function generate(driver: DataSequence['driver'], seed: number): DataSequence {
  return new Generator(driver, seed).sequence();
}

class Generator {
  readonly #dice: Dice;
  readonly #setup: Model['setup'];
  readonly #steps: Step[] = [];
  #models: Model[];
  #count = 0;

  constructor(driver: DataSequence['driver'], seed: number) {
    this.#dice = new Dice(seed, driver === 'netns' ? 11 : 12);
    this.#setup = { driver, isLight: true, ...(this.#dice.chance(0.08) && { release: VERSION_7 }) };
    this.#models = [noLab(this.#setup)];
  }

  sequence(): DataSequence {
    const dice = this.#dice;
    const episodes = {
      save: () => this.#saveAndReset(),
      backup: () => this.#backUpAndRestore(),
      undo: () => this.#resetNodeAway(),
      remove: () => this.#removeNode(),
      restart: () => this.#restart(),
    };
    const first = this.#setup.release
      ? 'save'
      : dice.pick('save', 'save', 'backup', 'backup', 'undo', 'remove');
    const second = dice.pick('save', 'backup', 'backup', 'restart');

    const hasTwoNodes = first === 'remove' || (first !== 'undo' && dice.chance(0.25));
    this.#add({ do: 'up', nodes: hasTwoNodes ? 2 : 1 }, 0.15);
    this.#add({ do: 'load' }, 0.05);
    if (first === 'save' || first === 'backup' || dice.chance(0.4)) this.#runPod();
    episodes[first]();
    if (second !== first && dice.chance(0.3)) episodes[second]();

    this.#add({ do: 'down' }, 0.05);
    return { ...this.#setup, steps: this.#steps };
  }

  #saveAndReset(): void {
    const dice = this.#dice;
    this.#changeData();
    this.#save('one');
    this.#add({ do: 'update' });
    this.#changeData();

    // A save that fails must not replace the earlier one.
    if (dice.chance(0.35)) {
      this.#add({ do: 'save', name: 'one' }, 1);
      this.#changeData();
    }
    this.#add({ do: 'reset', name: 'one' }, 0.4);
    if (dice.chance(0.5)) this.#add({ do: 'reset', name: UNDO }, 0.2);
  }

  #backUpAndRestore(): void {
    const dice = this.#dice;
    this.#changeData();
    this.#add({ do: 'backup', name: 'one' }, 0.4);
    if (this.#models.some(({ backups }) => !backups.one)) this.#add({ do: 'backup', name: 'two' });
    this.#write();

    this.#add({ do: 'down' }, 0.05);
    if (!this.#add({ do: 'restore', name: 'one' }, 0.3)) this.#add({ do: 'restore', name: 'two' }, 0.2);
    if (dice.chance(0.4)) this.#add({ do: 'reset', name: dice.pick('one', UNDO) });
  }

  /** Resets the lab to a save from before its second node, and undoes that. */
  #resetNodeAway(): void {
    this.#save('small');
    this.#add({ do: 'up', nodes: 2 }, 0.1);
    this.#useSecondNode();

    this.#add({ do: 'reset', name: 'small' }, 0.4);
    if (!this.#add({ do: 'reset', name: UNDO }, 0.2)) this.#add({ do: 'reset', name: 'small' });
  }

  #removeNode(): void {
    const dice = this.#dice;
    if (dice.chance(0.85)) this.#useSecondNode();
    this.#save('large');

    this.#add({ do: 'remove' }, 0.2);
    this.#add({ do: 'remove', deletesData: true }, 0.25);
    // A new node has no data, and one that a reset brings back has all of it.
    if (dice.chance(0.6)) this.#add({ do: 'reset', name: 'large' });
    else if (dice.chance(0.5)) this.#add({ do: 'up', nodes: 2 });
  }

  #useSecondNode(): void {
    const dice = this.#dice;
    if (dice.chance(0.15)) this.#add({ do: 'static pod', node: 'node-2', text: this.#text() });
    else this.#runPod('node-2');

    for (const [name, { node }] of Object.entries(this.#lab.contents.pods))
      if (node === 'node-2' && dice.chance(0.5)) this.#add({ do: 'delete pod', name });
  }

  /** Makes a save that later steps can rely on. */
  #save(name: string): void {
    const save = { do: 'save', name } as const;
    if (!this.#dice.chance(0.12) || !this.#add({ ...save, fault: { is: 'power cut' } })) this.#add(save);
  }

  #restart(): void {
    this.#changeData();
    this.#add({ do: 'restart', ...(this.#setup.driver === 'docker' && { removesContainers: true }) }, 0.2);
  }

  #changeData(): void {
    const [dice, { contents }] = [this.#dice, this.#lab];
    const [pods, node] = [Object.keys(contents.pods), dice.pick(...nodesOf(contents))];
    this.#write();

    if (pods.length > 0 && dice.chance(0.25)) this.#add({ do: 'delete pod', name: dice.pick(...pods) }, 0.05);
    if (pods.length === 0 || (pods.length < PODS_MAX && dice.chance(0.25))) this.#runPod();
    if (dice.chance(contents.nodes[node]?.manifest === undefined ? 0.2 : 0.6))
      this.#add({ do: 'static pod', node, ...(dice.chance(0.7) && { text: this.#text() }) });
  }

  #write(): void {
    for (const name of Object.keys(this.#lab.contents.pods))
      if (this.#steps.at(-1)?.do !== 'run pod') this.#add({ do: 'write', name, text: this.#text() });
  }

  #runPod(node?: NodeName): void {
    const [dice, { contents }] = [this.#dice, this.#lab];
    const hasDatabase = !Object.values(contents.pods).some((pod) => pod.hasDatabase) && dice.chance(0.7);
    const first = dice.pick('standard', ...VOLUMES.filter((volume) => !volume.startsWith('host')));
    const others = dice.some(dice.pick(0.1, 0.5, 0.7, 0.7), VOLUMES);

    const text = this.#text();
    this.#add(
      {
        do: 'run pod',
        name: `pod-${text}`,
        text,
        node: node ?? dice.pick(...nodesOf(contents)),
        volumes: [...new Set([first, ...others])],
        ...(hasDatabase && { hasDatabase }),
        ...(dice.chance(0.25) && { nodeFolder: dice.pick('/', '/etc') }),
      },
      0.1,
    );
  }

  /** Adds the step if the model allows it, with this probability of a fault. Reports whether it was added. */
  #add(plain: Step, faultProbability = 0): boolean {
    const faultCount = this.#steps.filter(({ fault }) => fault).length;
    const hasFault = this.#dice.chance(faultProbability) && faultCount < FAULTS_MAX;
    const faults = hasFault ? Array.from({ length: 5 }, () => this.#fault(plain)) : [];

    for (const step of [...faults.map((fault) => ({ ...plain, fault })), plain]) {
      const next = advance(this.#models, step);
      if (next === undefined) continue;

      this.#models = next;
      this.#steps.push(step);
      return true;
    }
    return false;
  }

  #fault(step: Step): Fault {
    const dice = this.#dice;
    // A quick command has about ten effects. One that starts a node has about a hundred.
    const most = /^(up|reset|restore)$/.test(step.do) ? dice.pick(25, 60, 120) : dice.pick(10, 25);
    const at = dice.pick(...Array.from({ length: most }, (_, index) => index + 1));
    const cut = { is: 'power cut', ...(dice.chance(0.65) && { hasCommitted: true }) } as const;
    return dice.pick<Fault>(
      cut,
      cut,
      { ...cut, at },
      { ...cut, at },
      { is: 'disk filled by a pod' },
      { is: 'disk filled by a pod' },
      { is: 'disk filled by the host' },
      { is: 'second node down' },
    );
  }

  get #lab(): Lab {
    return must(this.#models.at(-1)?.lab);
  }

  #text(): string {
    return `v${++this.#count}`;
  }
}
