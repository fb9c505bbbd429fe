/**
 * The changes that `why` can suggest as a command. WHY-3: a rule offers one only if the evidence rules out
 * the other explanations; otherwise it names the candidates.
 */

/**
 * WHY-2: a change that deletes something, lowers availability, turns a protection off or grants more than was
 * asked has a warning.
 */
const WARNINGS = {
  'allow-connection': 'This applies to all pods that have these labels.',
  'allow-route-namespace': 'Every route in that namespace can then use the listener.',
  'allow-unavailable':
    'This stops a working pod before its replacement is ready. With one replica, the application is down until then.',
  'attach-to-listener': 'The route is then also served by listeners that are added later.',
  'correct-policy': 'The rule applies to every pod that the policy selects.',
  'correct-role': 'Everyone who is bound to the role gets this access.',
  'correct-route': undefined,
  'correct-subject': 'That account gets all permissions of the role.',
  'create-account': undefined,
  'create-config': undefined,
  'create-priority-class': 'Its pods can preempt pods of lower priority.',
  'create-reference-grant': 'It applies to all objects of that kind in the referring namespace.',
  'create-tls-secret': undefined,
  'delete-binding': 'Its subjects then get no access if the role is created later.',
  'delete-budget': 'The pods are then protected only by the other budget.',
  'delete-claim': 'This deletes the claim, and then the PersistentVolume.',
  'delete-extension': 'This removes the checks or the API that it provides from the whole cluster.',
  'delete-job': 'This also deletes its pods and their logs.',
  'delete-pod': 'Nothing recreates a deleted pod that has no workload.',
  'delete-volume': 'The cluster then has no record of where the data is.',
  grant: undefined,
  'label-namespace':
    'NetworkPolicies and other Gateways that select these labels then apply to the namespace too.',
  'lower-partition': 'This restarts the remaining pods, one at a time.',
  'out-of-service':
    'Do this only if the node is powered off. Otherwise, its pods keep running beside their replacements.',
  'raise-maximum': undefined,
  'recreate-binding': 'This deletes the binding first, and gives its subjects all permissions of that role.',
  'relax-budget': 'A drain can then stop one pod at a time.',
  'release-volume': 'Any claim that matches the volume can then bind to it and read its data.',
  'remove-deadline': 'A Job can then start long after its scheduled time.',
  'remove-finalizer': 'This skips its cleanup, which can lose data or leave resources behind.',
  'remove-gates': 'The pod then starts without whatever the gates wait for.',
  'remove-taint': 'Any pod can then be scheduled on that node.',
  'replace-certificate': 'This overwrites the old key, so keep a copy if you still need it.',
  'replace-pod': 'The pod is unavailable until its replacement is ready.',
  'restart-node': 'This interrupts all pods on the node.',
  resume: undefined,
  'resume-rollout': 'This replaces the running pods with those of the new template.',
  'retain-volume': undefined,
  'scale-up': undefined,
  'set-class': undefined,
  'set-hostname': 'The route then no longer lists its present host name.',
  'set-parent-namespace': undefined,
  'set-protocol': undefined,
  'set-requests': 'This replaces the running pods.',
  'set-target-port': undefined,
  'spread-traffic':
    "Requests can then go to other nodes, and pods no longer see an outside client's address.",
  'start-member': undefined,
  'stop-conversion':
    'Objects then only get a new `apiVersion`, and can lose the fields that differ between versions.',
  uncordon: 'Pods can then be scheduled there, so first finish any maintenance of the node.',
  'undo-rollout':
    'This replaces the running pods, and the next apply of your manifest brings the change back.',
} satisfies Record<string, string | undefined>;

export type Action = keyof typeof WARNINGS;

export interface Change {
  readonly action: Action;
  /** A shell command. */
  readonly command: string;
  readonly warning?: string | undefined;
  /**
   * What the command creates or sets, if that is too long to read in the command. It is shown below the
   * advice.
   */
  readonly yaml?: string | undefined;
}

/** The next step as text, and the changes that the text offers. */
export interface Steps {
  readonly next: string;
  readonly changes?: readonly Change[] | undefined;
}

/** `quoted` is a command in backticks, and `risk` extends the action's warning. */
export function change(action: Action, quoted: string, risk = ''): Change {
  const warning = `${WARNINGS[action] ?? ''} ${risk.trim()}`.trim() || undefined;
  return { action, command: quoted.slice(1, -1), warning };
}

/** A template tag for advice, which may span lines. It collects the changes and appends their warnings. */
export function advise(
  texts: TemplateStringsArray,
  ...parts: (string | number | undefined | Change | Steps)[]
): Steps {
  const own = parts.filter((part) => typeof part === 'object' && 'action' in part);
  const shown = parts.map((part) =>
    typeof part === 'object'
      ? 'action' in part
        ? part.yaml === undefined
          ? `\`${part.command}\``
          : 'the YAML below'
        : part.next
      : (part ?? ''),
  );
  const warnings = new Set(own.flatMap(({ warning }) => (warning ? ` Warning: ${warning}` : [])));
  return {
    next:
      String.raw({ raw: texts.map((text) => text.replace(/\s+/g, ' ')) }, ...shown).trim() +
      [...warnings].join(''),
    changes: parts.flatMap((part) =>
      typeof part !== 'object' ? [] : 'action' in part ? part : (part.changes ?? []),
    ),
  };
}
