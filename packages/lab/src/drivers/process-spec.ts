import { memberCommand } from '../core/member-command.ts';
import type { MemberPlan } from '../core/plan.ts';
import { upstreamProgram } from '../core/upstream.ts';
import type { ProcessSpec } from '../processes/keeper.ts';
import { kubelabCommand } from '../self.ts';
import type { DriverLab } from './driver.ts';
import { nodeProcess } from './netns/node-spec.ts';

/** The command with which a member runs as a process of this machine (`netns` and `hollow`). */
export function processSpec(lab: DriverLab, member: MemberPlan): ProcessSpec {
  const { folder, plan } = lab;
  if (member.kind === 'node' && plan.driver === 'netns') return nodeProcess(lab, member);
  const data = member.kind === 'images' ? folder.images : folder.data(member.name);
  const words = memberCommand(plan, member, { config: folder.config(member.name), data });
  const program = upstreamProgram(plan, member.kind);
  if (program !== undefined)
    return { command: program, args: words.slice(1), logFile: folder.log(member.name) };
  const files = { logFile: folder.log(member.name), cutFile: folder.cutFile(member.name) };
  const { process } = member;
  if (process === undefined)
    return { ...kubelabCommand(words), env: { KUBELAB_CUT_FILE: files.cutFile }, logFile: files.logFile };
  const shared = { process, words, ...files };
  return { ...kubelabCommand(['shared-process', `--name=${process}`]), logFile: folder.log(process), shared };
}
