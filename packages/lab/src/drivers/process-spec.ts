import { memberCommand } from '../core/member-command.ts';
import { isLargeLab, type MemberKind, type MemberPlan } from '../core/plan.ts';
import { bypassProxy } from '../core/proxies.ts';
import { desiredState } from '../core/restarts.ts';
import { upstreamProgram } from '../core/upstream.ts';
import type { ProcessSpec } from '../processes/process-manager.ts';
import { kubelabCommand } from '../self.ts';
import type { DriverLab } from './driver.ts';
import { nodeProcess } from './netns/node-spec.ts';

/** The set of V8 flags in `self.ts` that each kind of member uses in a large lab. */
const LARGE_SIZES: Partial<Record<MemberKind, string>> = {
  etcd: 'large-etcd',
  apiserver: 'large-control-plane',
  'controller-manager': 'large-control-plane',
  scheduler: 'large-control-plane',
};

/**
 * Returns the command that runs a member as a process on this machine (`netns` and `hollow` drivers). If the
 * member shares a process, `otherProcess` replaces the one in the plan.
 */
export function processSpec(lab: DriverLab, member: MemberPlan, otherProcess?: string): ProcessSpec {
  return { ...commandOf(lab, member, otherProcess), startedWith: desiredState(lab.plan, member) };
}

function commandOf(lab: DriverLab, member: MemberPlan, otherProcess?: string): ProcessSpec {
  const { folder, plan } = lab;
  if (member.kind === 'node' && plan.driver === 'netns') return nodeProcess(lab, member);
  const data = member.kind === 'images' ? folder.images : folder.data(member.name);
  const paths = { config: folder.config(member.name), data, imageCache: folder.imageCache };
  const words = memberCommand(plan, member, paths);
  const program = upstreamProgram(plan, member.kind);
  if (program !== undefined)
    return {
      command: program,
      args: words.slice(1),
      logFile: folder.log(member.name),
      env: bypassProxy(plan, globalThis.process.env),
    };
  const files = { logFile: folder.log(member.name), cutFile: folder.cutFile(member.name) };
  const { process } = member;
  const isLarge = isLargeLab(plan.members);
  if (process === undefined)
    return {
      ...kubelabCommand(words, isLarge ? LARGE_SIZES[member.kind] : undefined),
      env: { KUBELAB_CUT_FILE: files.cutFile },
      logFile: files.logFile,
    };
  const shared = { process: otherProcess ?? process, words, ...files };
  const command = kubelabCommand(
    ['shared-process', `--name=${shared.process}`],
    isLarge ? 'large-shared-process' : 'busy-shared-process',
  );
  return { ...command, logFile: folder.log(process), shared };
}
