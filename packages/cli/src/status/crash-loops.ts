import { manifestFile, manifestName, type MemberStatus, type OpenLab } from '@kubelab/lab';
import { findMember, lastError, type MemberDescription, describeLab } from '@kubelab/lab/plan';
import { entriesSince, podFailure } from '../core/node-log.ts';

export interface CrashLoop {
  /** The process that crashes, if it is one of several on a node. */
  readonly process?: string | undefined;
  readonly restarts?: number | undefined;
  readonly lastError: string;
}

/** A process that keeps crashing exits at least this often, because its backoff is at most 30 s. */
const RECENT_MS = 35_000;

/** Returns the members that keep crashing. The logs of the nodes in `ready` are not read. */
export async function crashLoops(
  lab: OpenLab,
  states: ReadonlyMap<string, MemberStatus>,
  ready: ReadonlySet<string>,
): Promise<Map<string, CrashLoop | undefined>> {
  const linesOf = (name: string) => {
    const member = findMember(lab.plan, name);
    return member !== undefined && states.get(name)?.state === 'running'
      ? lab.driver.lastLines(lab, member)
      : [];
  };

  async function loopOf(member: MemberDescription): Promise<CrashLoop | undefined> {
    const { name, kind, runsAs, host = '' } = member;
    const { state, isCrashing, restarts } = states.get(name) ?? {};
    const error = async () => lastError(await lab.driver.lastLines(lab, member));
    if (isCrashing === true) return { restarts, lastError: await error() };

    if (runsAs === 'static-pod' && state === 'down' && !lab.state.down.includes(name)) {
      const pod = `${manifestName(lab.plan, member)}-${host}`;
      const failure = podFailure(entriesSince(await linesOf(host), 0), pod, manifestFile(lab.plan, member));
      return failure?.isCrashing === true ? { lastError: await error() } : undefined;
    }

    if (kind !== 'node' || member.process !== undefined || ready.has(name)) return undefined;
    const lines = await linesOf(name);
    const exit = entriesSince(lines, Date.now() - RECENT_MS).findLast(({ exitsInRow = 0 }) => exitsInRow > 1);
    return exit && { process: exit.process, restarts: exit.exitsInRow, lastError: lastError(lines) };
  }

  const loops = describeLab(lab.plan).members.map(
    async (member) => [member.name, await loopOf(member)] as const,
  );
  return new Map(await Promise.all(loops));
}
