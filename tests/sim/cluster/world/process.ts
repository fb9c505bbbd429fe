import {
  type ComponentContext,
  type ComponentOptions,
  errorMessage,
  type FlagSpecs,
  isInternalError,
  type LogFields,
  type Logger,
  seededRandom,
} from '@kubelab/component-base';
import { INTERNAL_ERROR } from '../../../../packages/component-base/src/internal-errors.ts';
import { prepareMember } from '../../../../packages/component-base/src/member.ts';
import { Violation } from '../../checks/violation.ts';
import type { Run, World } from './world.ts';

const RESTART_MS = 1000;

/** A component under a supervisor, which restarts it if it exits by itself. */
export interface Process {
  readonly name: string;
  /** Undefined while the process is down. */
  run: Run | undefined;
  start(): void;
  kill(): void;
  /** Shuts the component down gracefully. */
  stop(): Promise<void>;
}

export function supervise<S extends FlagSpecs>(
  world: World,
  { name, argv }: { readonly name: string; readonly argv: readonly string[] },
  member: ComponentOptions<S>,
  main: (context: ComponentContext<S>, run: Run) => Promise<void>,
): Process {
  let shutDown: (() => Promise<void>) | undefined;
  let isWanted = false;
  const self: Process = {
    name,
    run: undefined,
    start() {
      isWanted = true;
      if (self.run !== undefined) return;
      const run = (self.run = world.spawn(name));
      world.note(name, 'starts');
      run.clock.setTimer(world.between(0, 200), () => void launch(run));
    },
    kill() {
      isWanted = false;
      exit();
    },
    async stop() {
      const { run } = self;
      isWanted = false;
      const stopped = new Promise((resolve) => run?.clock.setTimer(0, () => resolve(shutDown?.())));
      await Promise.race([stopped, world.sleep(20_000)]);
      await world.sleep(0);
      if (self.run === run) exit();
    },
  };
  return self;

  function exit(): void {
    if (self.run !== undefined) world.kill(self.run);
    self.run = shutDown = undefined;
    world.run.clock.setTimer(RESTART_MS, () => isWanted && self.start());
  }

  async function launch(run: Run): Promise<void> {
    const exitWith = (why: string, err: unknown, isExpected: boolean) => {
      if (!run.isAlive) return;
      const text = `exits: ${why} ${err === undefined ? '' : errorMessage(err)}`;
      world.note(name, text);
      if (!isExpected) world.fail(Object.assign(new Violation('crash', `${name} ${text}`), { cause: err }));
      exit();
    };
    const prepared = await prepareMember(member, argv, {
      clock: run.clock,
      random: seededRandom(world.random.int(2 ** 32)),
      log: loggerOf(world, run, {}),
      env: {},
      fatal: (msg, err) => exitWith(msg, err, /^leader ?election lost/.test(msg)),
    });
    if (typeof prepared === 'string') throw new Error(prepared);
    shutDown = prepared.stop;
    await main(prepared.context, run).catch((err: unknown) =>
      exitWith('failed to start:', err, !isInternalError(err)),
    );
  }
}

/** Returns a logger that writes to the replay, and that fails the run at the first internal error. */
function loggerOf(world: World, run: Run, common: LogFields): Logger {
  const show = (fields?: LogFields) =>
    JSON.stringify({ ...common, ...fields }, (_, value) => (value instanceof Error ? value.message : value));
  const at = (isDetail: boolean) => (msg: string, fields?: LogFields) => {
    if (!run.isAlive) return;
    if (world.onLine !== undefined) world.note(run.node, `logs: ${msg} ${show(fields)}`, isDetail);
    if (msg !== INTERNAL_ERROR) return;
    const violation = new Violation('internal-error', `${run.node}: ${show(fields)}`);
    world.fail(Object.assign(violation, { cause: fields?.['err'] }));
  };
  const child = (fields: LogFields) => loggerOf(world, run, { ...common, ...fields });
  return { error: at(false), warn: at(true), info: at(true), debug: () => undefined, child };
}
