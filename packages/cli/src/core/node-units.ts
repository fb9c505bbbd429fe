/** Explains what is wrong with the kubelet or the container runtime of a node with systemd. Pure. */
import { plainText } from '@kubelab/inspect/plain-text';
import type { Explanation } from '@kubelab/inspect/why';
import { readableLine } from '@kubelab/lab/plan';

/**
 * A script that prints one block for each of the systemd units kubelet and containerd, with an empty line
 * after each block. A block has the unit's state and the last log lines of its current run.
 */
export const UNITS_SCRIPT = `for unit in kubelet containerd; do
  systemctl show --property=Id,LoadState,ActiveState,SubState,UnitFileState,NRestarts,Job $unit || exit
  journalctl --unit=$unit --invocation=0 --lines=40 --all --output=cat --quiet 2>/dev/null | sed 's/^/Log=/'
  echo
done`;

export interface UnitProblem extends Explanation {
  /** False if the unit is running, in which case only its log can explain the problem. */
  readonly isDown: boolean;
  readonly isCrashing: boolean;
  readonly unit: string;
  readonly restarts: number;
}

/**
 * Matches the error lines of kubelab's components, of containerd, and of systemd when it cannot run a
 * program.
 */
const ERROR =
  /^(\w*Error|containerd): |"level":"(warn|error)"|level=fatal|Failed at step|: No such file|bad unit/;

/**
 * Diagnoses a node from `text`, the output of `UNITS_SCRIPT`. If no unit is down, the result points to the
 * kubelet's log.
 */
export function explainUnits(node: string, text: string): UnitProblem | undefined {
  const [kubelet, runtime] = text
    .trim()
    .split('\n\n')
    .map((block) => explainUnit(node, block.split('\n')));
  // Report a stopped runtime first, because it also causes the kubelet to exit.
  return runtime?.isDown === true ? runtime : kubelet;
}

function explainUnit(node: string, lines: readonly string[]): UnitProblem | undefined {
  const values = (name: string) =>
    lines.flatMap((line) => (line.startsWith(`${name}=`) ? line.slice(name.length + 1) : []));
  const value = (name: string) => values(name)[0] ?? '';
  const unit = value('Id').replace('.service', '');
  const [state, enabled, load] = [value('ActiveState'), value('UnitFileState'), value('LoadState')];
  const isCrashing = value('SubState').startsWith('auto-restart');
  if (unit === '' || (value('Job') !== '' && !isCrashing)) return undefined;

  const subject = `${unit === 'kubelet' ? 'The kubelet' : unit} on node ${node}`;
  const on = (command: string) => `\`kubelab ssh ${node} -- ${command}\``;
  const log = `${on(`journalctl -u ${unit} -n 30`)} shows its log.`;
  const error = values('Log').findLast((line) => ERROR.test(line));
  const facts = {
    cause: unit === 'kubelet' ? ('kubelet' as const) : ('runtime' as const),
    evidence: [
      `${unit}.service: ${state} (${value('SubState')}), ${load === 'loaded' ? enabled : load}`,
      ...(error === undefined || state === 'inactive' ? [] : [plainText(readableLine(error))]),
    ],
    unit,
    isCrashing,
    restarts: Number(value('NRestarts')),
  };
  if (isCrashing) {
    const next = `Fix the error, then run ${on('systemctl daemon-reload')} and ${on(`systemctl restart ${unit}`)}. ${log}`;
    return { ...facts, isDown: true, answer: `${subject} is crash-looping.`, next };
  }
  if (state !== 'inactive' && state !== 'failed')
    return {
      ...facts,
      isDown: false,
      answer: `${subject} is running, but the node is not ready.`,
      next: log,
    };
  const start = enabled === 'disabled' ? `systemctl enable --now ${unit}` : `systemctl start ${unit}`;
  const step =
    load === 'loaded'
      ? `Start it with ${on(start)}.`
      : `Its unit cannot be loaded: see ${on(`systemctl status ${unit}`)}.`;
  const answer = `${subject} is stopped${enabled === 'disabled' ? ' and disabled' : ''}.`;
  return { ...facts, isDown: true, answer, next: `${step} ${log}` };
}
