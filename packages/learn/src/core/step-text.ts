/**
 * Extracts the hint, the solution and the commands from a step's text, for steps without separate files for
 * them. Pure.
 */
import { type TextElement, type TextNode, textOf } from '@kubelab/ui-common/lesson';
import { elementsOf } from './markdown.ts';
import type { Page } from './scenario.ts';

export type Help = 'hint' | 'solution';

const SUMMARIES: Readonly<Record<Help, RegExp>> = {
  solution: /solution|soluci[oó]n|solu[cç][aã]o|l[oö]sung|answer/i,
  hint: /hint|\btip/i,
};
const SHELL = /^(bash|sh|shell|zsh|console)$/;
/**
 * Matches the language tag of a plain-text code block. Outside a solution, such blocks usually show output
 * rather than commands.
 */
const PLAIN = /^(|plain|text)$/;
const APPLIED_FILE = /\b(?:apply|create|replace)\b[^\n|;&]{0,100}? -f ([\w./~-]{1,200}\.ya?ml)(?=\s|$)/;
const EDITED_FILE = /^[ \t]*(?:vim?|nano) ([\w./~-]{1,200}\.ya?ml)\s*(?![^])/m;
/**
 * --force recreates immutable objects such as Pods. Without --timeout, kubectl would not wait for the
 * deletion to finish.
 */
const APPLY = 'kubectl apply --force --grace-period=1 --timeout=40s -f -';
const EDITOR = /^[ \t]*(?:#|vim? |nano ).*$/gm;

/**
 * Reports whether the element is a <details> element whose summary announces the given kind of help (a hint
 * or a solution).
 */
export function isHelp(element: TextElement, help: Help): boolean {
  if (element.tag !== 'details') return false;
  const summary = elementsOf(element.children, ({ tag }) => tag === 'summary').map(textOf)[0] ?? '';
  return SUMMARIES[help].test(summary) && (help === 'solution' || !SUMMARIES.solution.test(summary));
}

/** Returns the content of the <details> elements that contain the given kind of help. */
export function helpIn(text: readonly TextNode[], help: Help): TextNode[] {
  return elementsOf(text, (element) => isHelp(element, help))
    .flatMap(({ children }) => children)
    .filter((node) => typeof node === 'string' || node.tag !== 'summary');
}

/**
 * Returns the commands that a learner would run. These are the code marked `{{exec}}`, and the shell blocks
 * and manifests in a solution. If a step has no `{{exec}}` code outside <details> elements, its unmarked code
 * blocks are included too. Code in hints is never included.
 */
export function commandsIn(text: readonly TextNode[], kind: Page['kind'] = 'step'): string[] {
  const isFolded = ({ tag }: TextElement) => tag === 'details';
  const isUnmarked =
    kind === 'step' && !elementsOf(text, (each) => isRun(each) || isFolded(each)).some(isRun);
  const isTaken = (each: TextElement) =>
    isRun(each) ||
    isHelp(each, 'solution') ||
    isHelp(each, 'hint') ||
    (isUnmarked && (isFolded(each) || isBlock(each)));
  const pieces = elementsOf(text, isTaken).flatMap((element) => {
    if (isRun(element)) return [textOf(element)];
    if (isHelp(element, 'hint')) return [];
    const code = elementsOf([element], (each) => isRun(each) || isBlock(each));
    const takesPlain = isHelp(element, 'solution') && !code.some(isRun);
    return code.flatMap((block) => {
      const { language = '' } = block;
      if (isManifest(textOf(block))) return [textOf(block)];
      const isShell = isRun(block) || SHELL.test(language) || (takesPlain && PLAIN.test(language));
      return isShell ? [withoutPrompts(block)] : [];
    });
  });
  return pieces.map((piece, index) => {
    if (!isManifest(piece)) return piece;
    const file = fileFor(pieces[index - 1] ?? '', pieces.slice(index + 1));
    return `${file === undefined ? APPLY : `cat >${file}`} <<'MANIFEST'\n${piece}\nMANIFEST`;
  });
}

/**
 * Guesses which file the learner would save a manifest to. The first choice is a file that the preceding
 * command opens in an editor, if a later command uses it. The second choice is a file that the next code
 * block applies but does not create.
 */
function fileFor(before: string, later: readonly string[]): string | undefined {
  const [, edited] = EDITED_FILE.exec(before) ?? [];
  if (edited !== undefined && later.some((piece) => piece.includes(edited))) return edited;
  const [next = ''] = later;
  const applied = APPLIED_FILE.exec(next);
  const [, file = ''] = applied ?? [];
  const isSaved = applied !== null && !next.slice(0, applied.index).replaceAll(EDITOR, '').includes(file);
  return isSaved ? file : undefined;
}

function isBlock({ tag }: TextElement): boolean {
  return tag === 'pre';
}

function isRun({ action }: TextElement): boolean {
  return action === 'exec' || action === 'interrupt';
}

function isManifest(code: string): boolean {
  const lines = code.split('\n').filter((line) => !/^(\s*#|\s*$|---)/.test(line));
  return /^\s*(apiVersion|kind):/.test(lines[0] ?? '');
}

function withoutPrompts(block: TextElement): string {
  const code = textOf(block);
  // Remove a leading ">" only if the block uses it as its prompt. In other blocks, it is a shell redirection.
  return code.replaceAll(/^> [a-z]+ /.test(code) ? /^> /gm : /^\$ /gm, '');
}
