/** Finds the hint, the solution and the commands in the text of a step that names no files for them. Pure. */
import { type TextElement, type TextNode, textOf } from '@kubelab/dashboard/lesson';
import { elementsOf } from './markdown.ts';

export type Help = 'hint' | 'solution';

const SUMMARIES: Readonly<Record<Help, RegExp>> = {
  solution: /solution|soluci[oó]n|solu[cç][aã]o|l[oö]sung|answer/i,
  hint: /hint|\btip/i,
};
const SHELL = /^(|plain|text|bash|sh|shell|zsh|console)$/;

/** Whether this is a folded part of the text whose summary announces that kind of help. */
export function isHelp(element: TextElement, help: Help): boolean {
  if (element.tag !== 'details') return false;
  const summary = elementsOf(element.children, ({ tag }) => tag === 'summary').map(textOf)[0] ?? '';
  return SUMMARIES[help].test(summary) && (help === 'solution' || !SUMMARIES.solution.test(summary));
}

/** The content of those parts. */
export function helpIn(text: readonly TextNode[], help: Help): TextNode[] {
  return elementsOf(text, (element) => isHelp(element, help))
    .flatMap(({ children }) => children)
    .filter((node) => typeof node === 'string' || node.tag !== 'summary');
}

/** What a learner runs who follows the text: code that is marked `{{exec}}`, and the shell blocks of a solution that marks none. */
export function commandsIn(text: readonly TextNode[]): string[] {
  return elementsOf(text, (each) => isRun(each) || isHelp(each, 'solution') || isHelp(each, 'hint')).flatMap(
    (element) => {
      if (isRun(element)) return [textOf(element)];
      if (isHelp(element, 'hint')) return [];
      const marked = elementsOf(element.children, isRun);
      const blocks = marked.length > 0 ? marked : elementsOf(element.children, isShellBlock);
      return blocks.map((block) => textOf(block).replaceAll(/^\$ /gm, ''));
    },
  );
}

function isRun({ action }: TextElement): boolean {
  return action === 'exec' || action === 'interrupt';
}

function isShellBlock(element: TextElement): boolean {
  return (
    element.tag === 'pre' && SHELL.test(element.language ?? '') && !/^\s*apiVersion:/.test(textOf(element))
  );
}
