/** Writes the commands that advice names so that they work for one lab, however it was started. */

/** How a user without Node.js runs kubelab and kubectl. */
export const COMPOSE_RUN = 'docker compose run --rm';
export const COMPOSE_KUBELAB = `${COMPOSE_RUN} kubelab`;

export interface CommandTarget {
  readonly lab: string;
  /** What starts kubelab: `./kubelab`, `kubelab` or `COMPOSE_KUBELAB`. */
  readonly launcher: string;
}

/**
 * Rewrites a command line that begins with `kubelab` or `kubectl`, and leaves others unchanged. kubectl is
 * run through kubelab, because the user's own may be missing, or may have another cluster as its current
 * context.
 */
export function commandFor({ lab, launcher }: CommandTarget, command: string): string {
  const [, program, rest = ''] = /^(kubelab|kubectl)( .*)$/s.exec(command) ?? [];
  if (program === undefined) return command;
  if (launcher === COMPOSE_KUBELAB) {
    if (/^kubelab (up|down)\b/.test(command)) return upOrDownInCompose(lab, command);
    // Compose cannot allocate a terminal for a command that reads a here-document.
    return `${COMPOSE_RUN}${/^.* <</.test(command) ? ' -T' : ''} ${command}`;
  }

  const name = lab === 'lab' ? '' : ` --name ${lab}`;
  if (program === 'kubectl') return `${launcher} kubectl${name}${rest}`;
  return launcher + rest.replace(/(?= -- )|$/, name);
}

/** Compose has no equivalent for other labs or other flags, so those need the checkout's launcher. */
function upOrDownInCompose(lab: string, command: string): string {
  const unnamed = command.replace(/ --name[ =](\S+)/, (flag, name) => (name === lab ? '' : flag));
  if (unnamed === 'kubelab down') return 'docker compose down -v';
  if (unnamed === 'kubelab up') return 'docker compose up -d';
  return /^kubelab up --nodes \S+$/.test(unnamed) ? 'docker compose up -d node-4' : `./${command}`;
}

/** Matches quoted text, an escaped character, a here-document, or an operator between two commands. */
const SHELL_TOKEN = /'[^']*'|"(?:\\.|[^"\\])*"|\\.|<<.*| (\||&&) /gs;

/** Like `commandFor`, for each command of a line that joins several with `|` or `&&`. */
export function commandsFor(target: CommandTarget, line: string): string {
  const operators = [...line.matchAll(SHELL_TOKEN)].filter(([, operator]) => operator !== undefined);
  return [undefined, ...operators]
    .map((before, index) => {
      const after = operators[index];
      const command = commandFor(target, line.slice(before && before.index + before[0].length, after?.index));
      // Compose cannot allocate a terminal inside a pipeline.
      const isPiped = before?.[1] === '|' || after?.[1] === '|';
      return (
        (isPiped ? command.replace(new RegExp(`^${COMPOSE_RUN}(?! -T)`), '$& -T') : command) +
        (after?.[0] ?? '')
      );
    })
    .join('');
}
