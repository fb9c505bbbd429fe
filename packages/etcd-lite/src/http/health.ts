import { errorMessage } from '@kubelab/component-base';
import { AlarmType } from '@kubelab/rpc/etcd';
import { EtcdError } from '../core/errors.ts';
import type { Member } from '../shell/member.ts';
import { type HttpHandler, onlyGet, plainText } from './message.ts';

/** The parts of a member that health checks read. */
export interface Probed {
  readonly hasLeader: boolean;
  readonly isLearner: boolean;
  /** Alarms raised anywhere in the cluster. */
  readonly alarms: readonly number[];
  /** Performs a test read. Rejects with the reason if the member cannot serve reads. */
  read(options: { readonly serializable: boolean }): Promise<void>;
}

export function probed(member: Member): Probed {
  const { machine, leadership, raft } = member;
  return {
    get hasLeader() {
      return leadership.leader !== undefined;
    },
    get isLearner() {
      return raft.status().isLearner;
    },
    get alarms() {
      return [...machine.state.alarms.values()].map(({ alarm }) => alarm);
    },
    async read({ serializable }) {
      if (!serializable) await member.linearize();
      if (machine.hasAlarm(AlarmType.CORRUPT)) throw new EtcdError('corrupt');
    },
  };
}

/** Results of the probes so far. They are plain numbers, read when metrics are scraped. */
export class HealthCounts {
  successes = 0;
  failures = 0;
  /** The results of the individual `/livez` and `/readyz` checks, keyed by `<type> <name>`. */
  readonly checks = new Map<string, { successes: number; failures: number; isHealthy: boolean }>();

  record(type: string, name: string, isHealthy: boolean): void {
    const key = `${type} ${name}`;
    const counts = this.checks.get(key) ?? { successes: 0, failures: 0, isHealthy };
    if (isHealthy) counts.successes++;
    else counts.failures++;
    counts.isHealthy = isHealthy;
    this.checks.set(key, counts);
  }
}

/**
 * Serves `/health` as etcd 3.5 does. By default, it reports the cluster's health as seen by this member. With
 * `?serializable=true`, it reports only this member's health. With `?exclude=NOSPACE`, it ignores the NOSPACE
 * alarm.
 */
export function healthHandler(member: Probed, counts: HealthCounts): HttpHandler {
  return onlyGet(async (request) => {
    const reason = await healthProblem(
      member,
      new Set(request.query.getAll('exclude')),
      request.query.get('serializable') === 'true',
    );
    if (reason === '') counts.successes++;
    else counts.failures++;
    const body = JSON.stringify({ health: String(reason === ''), reason });
    if (reason !== '') return plainText(503, body);
    return { status: 200, headers: { 'content-type': 'text/plain; charset=utf-8' }, body };
  });
}

/** Returns the reason why the member is unhealthy, or an empty string if it is healthy. */
async function healthProblem(
  member: Probed,
  excluded: ReadonlySet<string>,
  serializable: boolean,
): Promise<string> {
  const alarm = member.alarms.map(alarmName).find((name) => !excluded.has(name));
  if (alarm !== undefined) return `ALARM ${alarm}`;
  if (!serializable && !member.hasLeader) return 'RAFT NO LEADER';
  const problem = await run(() => member.read({ serializable }), member);
  return problem === undefined ? '' : `RANGE ERROR:${problem}`;
}

function alarmName(alarm: number): string {
  if (alarm === AlarmType.NOSPACE) return 'NOSPACE';
  return alarm === AlarmType.CORRUPT ? 'CORRUPT' : 'UNKNOWN';
}

type Check = (member: Probed) => Promise<void> | void;

const serializableRead: Check = (member) => member.read({ serializable: true });

/** Named checks, each with a path of its own: `/readyz/linearizable_read`. */
const CHECKS: Readonly<Record<'livez' | 'readyz', Readonly<Record<string, Check>>>> = {
  livez: { serializable_read: serializableRead },
  readyz: {
    data_corruption: ({ alarms }) => {
      if (alarms.includes(AlarmType.CORRUPT)) throw new Error('alarm activated: CORRUPT');
    },
    serializable_read: serializableRead,
    linearizable_read: (member) => member.read({ serializable: false }),
    non_learner: ({ isLearner }) => {
      if (isLearner) throw new Error('not supported for learner');
    },
  },
};

/**
 * Returns the paths and handlers for `/livez` (the process does not need a restart) and `/readyz` (the member
 * can serve requests).
 */
export function checkHandlers(
  member: Probed,
  counts: HealthCounts,
): (readonly [path: string, handler: HttpHandler])[] {
  return Object.entries(CHECKS).flatMap(([type, checks]) => {
    const names = Object.keys(checks);
    const handler = (only: readonly string[], mayExclude: boolean): HttpHandler =>
      onlyGet(async (request) => {
        const excluded = new Set(mayExclude ? request.query.getAll('exclude') : []);
        const lines: string[] = [];
        let isHealthy = true;
        for (const name of only.filter((each) => !excluded.has(each))) {
          const problem = await run(checks[name], member);
          counts.record(type, name, problem === undefined);
          lines.push(problem === undefined ? `[+]${name} ok\n` : `[-]${name} failed: ${problem}\n`);
          isHealthy &&= problem === undefined;
        }
        if (!isHealthy) return plainText(503, lines.join(''));
        return plainText(200, `${request.query.has('verbose') ? lines.join('') : ''}ok`);
      });
    return [
      [`/${type}`, handler(names, true)],
      ...names.map((name) => [`/${type}/${name}`, handler([name], false)] as const),
    ];
  });
}

/** Runs a check. Returns its error message, or undefined if it succeeds. */
async function run(check: Check | undefined, member: Probed): Promise<string | undefined> {
  try {
    await check?.(member);
    return undefined;
  } catch (error) {
    return errorMessage(error);
  }
}
