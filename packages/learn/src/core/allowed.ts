/**
 * Decides which `kubelab` commands a lesson may run on the user's machine. Pure. LEARN-2: the allowed
 * commands act only on the lesson's lab, and open no files or URLs. All other commands are rejected.
 */
import { LESSON_NODES } from '@kubelab/lab/plan';

const FAULTS = ['kill', 'stop', 'pause', 'cut'];
const ON_MEMBERS = [...FAULTS, 'start', 'resume', 'reconnect'];
const VERBS = ['status', ...ON_MEMBERS, 'logs', 'why', 'trace', 'save', 'saves', 'reset', 'learn', 'version'];

const SWITCHES = ['watch', 'json', 'follow', 'all', 'skip', 'restart-pods', 'no-undo', 'all-namespaces'];
const WITH_VALUE = ['namespace', 'selector', 'since', 'revision', 'output', 'wait', 'delete'];
/** These only describe a request that `why` explains. It is never sent. */
const OF_WHY = ['to', 'as', 'as-group', 'subresource'];
const SHORT: Readonly<Record<string, string>> = {
  '-w': '--watch',
  '-f': '--follow',
  '-n': '--namespace',
  '-l': '--selector',
  '-o': '--output',
  '-A': '--all-namespaces',
  '-h': '--help',
};
/**
 * Matches an allowed positional argument: a member, a range of members, a save, a lesson, or an object as
 * `kind/name`.
 */
const WORD = /^\w[\w.:-]*(\/\w[\w.:-]*)?$/;

/** Returns the arguments for `kubelab`, or throws an error that explains why the command is not allowed. */
export function allowedCommand([verb = '', ...rest]: readonly string[], lab: string): string[] {
  if (!VERBS.includes(verb))
    throw new Error(`only these kubelab commands are available in a lesson: ${VERBS.join(', ')}`);
  const flags: string[] = [];
  const words: string[] = [];
  for (let at = 0; at < rest.length; at++) {
    const word = rest[at] ?? '';
    const [, name = '', value] = /^--([^=]+)(?:=(.*))?$/s.exec(longForm(word)) ?? [];
    // Rewrite flags that have a value as --name=value, so that the command parses the arguments exactly as
    // this function does.
    if (name === 'help') flags.push('--help');
    // Accept `--name` if its value is the current lab, because the commands that kubelab suggests include
    // this flag.
    else if (name === 'name' && (value ?? rest[++at]) === lab) continue;
    // For `learn`, `--yes` would trust a lesson on the user's behalf.
    else if (SWITCHES.includes(name) || (verb === 'save' && name === 'yes'))
      flags.push(`--${name}=${value ?? true}`);
    else if (WITH_VALUE.includes(name) || (verb === 'why' && OF_WHY.includes(name)))
      flags.push(`--${name}=${value ?? rest[++at] ?? ''}`);
    else if (WORD.test(word) && (!word.includes('/') || verb === 'why' || verb === 'trace')) words.push(word);
    else if (verb === 'why' && words[0] === 'can-i' && /^[*/]/.test(word)) words.push(word);
    else throw new Error(`"${word}" cannot be used within a lesson`);
  }
  if (ON_MEMBERS.includes(verb) && words.length === 0 && !flags.includes('--help'))
    throw new Error(`specify a node or component: kubelab ${verb} ${LESSON_NODES[1]}`);
  if (FAULTS.includes(verb) && words.includes(LESSON_NODES[0]))
    throw new Error(
      `this terminal and the checks run on ${LESSON_NODES[0]}: try the command on ${LESSON_NODES[1]} instead`,
    );
  return [verb, `--name=${lab}`, ...flags, ...words];
}

/** Expands a short flag, which may have its value attached as in kubectl: `-nshop` or `-n=shop`. */
function longForm(word: string): string {
  const [, short = '', value] = /^(-[a-zA-Z])=?(.+)?$/s.exec(word) ?? [];
  const long = SHORT[short];
  if (long === undefined) return word;
  return value === undefined ? long : `${long}=${value}`;
}

/**
 * Reports whether the command is read-only, and can therefore be interrupted if its caller disconnects. Other
 * commands run to completion.
 */
export function isInterruptible([verb = '', ...rest]: readonly string[]): boolean {
  return ['status', 'logs', 'why', 'trace'].includes(verb) || rest.includes('--watch=true');
}
