/** Reads the texts of a lesson's page, and embeds the files that their links and images refer to. */
import { readFileSync, statSync } from 'node:fs';
import { dirname, extname, join, relative, resolve } from 'node:path';
import { attempt, errorMessage } from '@kubelab/component-base';
import { type TextElement, type TextNode, textOf } from '@kubelab/ui-common/lesson';
import { mapElements, parseMarkdown } from './core/markdown.ts';
import type { Page } from './core/scenario.ts';
import { type Help, helpIn, isHelp } from './core/step-text.ts';
import { isFile, isVisibleIn, type Lesson, readLessonFile, readTextFile, ROOT } from './lesson.ts';

/**
 * Holds copies of the source files that the built-in lessons link to, because an installed package does not
 * include the source tree.
 */
export const PACKED_SOURCES = 'dist/lesson-sources';

const IMAGE_BYTES_MAX = 2 << 20;
const IMAGE_TYPES: Readonly<Record<string, string>> = {
  '.png': 'png',
  '.jpg': 'jpeg',
  '.jpeg': 'jpeg',
  '.gif': 'gif',
  '.webp': 'webp',
  '.svg': 'svg+xml',
};

export interface PageText {
  /** The whole text, as the author wrote it. */
  readonly whole: readonly TextNode[];
  /** The text without the hint and the solution. */
  readonly text: readonly TextNode[];
  /** The page's hint and solution. Each is empty if the page has none. */
  readonly hint: readonly TextNode[];
  readonly solution: readonly TextNode[];
  /** Links and images whose target file was not found. */
  readonly broken: readonly string[];
}

export function readPageText(lesson: Lesson, page: Page): PageText {
  const broken: string[] = [];
  const read = (name: string | undefined) => (name === undefined ? [] : readMarkdown(lesson, name, broken));
  const whole = read(page.text);
  // Look for a hint or solution inside the step's text only if the step has a verify script. If the hint or
  // solution has its own file, that file is used instead.
  const folded = (['hint', 'solution'] as const).filter(
    (help) => page.verify !== undefined && page[help] === undefined,
  );
  const within = (help: Help) => (folded.includes(help) ? helpIn(whole, help) : []);
  const script =
    page.solution === undefined ? undefined : readLessonFile(lesson, page.solution).replace(/^#!.*/, '');
  return {
    whole,
    text: mapElements(whole, (element) => (folded.some((help) => isHelp(element, help)) ? [] : [element])),
    hint: [...read(page.hint), ...within('hint')],
    solution:
      script === undefined ? within('solution') : [{ tag: 'pre', children: [script.trim()], action: 'copy' }],
    broken,
  };
}

function readMarkdown(lesson: Lesson, name: string, broken: string[]): TextNode[] {
  const text = readLessonFile(lesson, name);
  const path = join(lesson.folder, name);
  try {
    return mapElements(parseMarkdown(text), (element) => withTarget(element, lesson, dirname(path), broken));
  } catch (error) {
    throw new Error(`${path}: ${errorMessage(error)}`, { cause: error });
  }
}

/**
 * Resolves the target of a link or image. A web image becomes a link, because the dashboard loads no remote
 * content. If the target is neither a web URL nor a file, the element becomes plain text.
 */
function withTarget(
  element: TextElement,
  lesson: Lesson,
  from: string,
  broken: string[],
): readonly TextNode[] {
  const { tag, url = '', children } = element;
  if (tag !== 'a' && tag !== 'img') return [element];
  if (/^https?:\/\//i.test(url))
    return [{ tag: 'a', url, children: tag === 'img' && textOf(element) === '' ? [url] : children }];
  const [name = '', fragment = ''] = url.replaceAll('%20', ' ').split('#');
  if (name === '' || /^([a-z][\w+.-]*:|\/|%7B)/i.test(name)) return children;
  const top = resolve(lesson.folder, '../..');
  const wanted = resolve(from, name);
  const path = [wanted, join(ROOT, PACKED_SOURCES, relative(ROOT, wanted))].find(
    (each) => isFile(each) && isVisibleIn(each, top),
  );
  const target = path === undefined ? undefined : tag === 'img' ? imageUrl(path) : linesOf(path, fragment);
  if (target === undefined) {
    broken.push(url);
    return children;
  }
  return [
    tag === 'img'
      ? { tag, children, url: target }
      : { tag, children, source: { path: relative(top, wanted), text: target } },
  ];
}

function imageUrl(path: string): string | undefined {
  const type = IMAGE_TYPES[extname(path).toLowerCase()];
  if (type === undefined || statSync(path).size > IMAGE_BYTES_MAX) return undefined;
  return `data:image/${type};base64,${readFileSync(path, 'base64')}`;
}

/**
 * Returns the lines of the file that `fragment` selects: a region name or a line range such as `L10-L20`. A
 * Markdown file is always returned whole.
 */
function linesOf(path: string, fragment: string): string | undefined {
  // Reading fails if the file is binary or too large to show.
  const lines = attempt(() => readTextFile(path).trimEnd().split('\n'));
  if (lines === undefined) return undefined;
  if (fragment === '' || path.endsWith('.md')) return lines.join('\n');
  const [, first, last = first] = /^L(\d+)(?:-L(\d+))?$/.exec(fragment) ?? [];
  if (first !== undefined) return lines.slice(Number(first) - 1, Number(last)).join('\n') || undefined;
  const start = lines.findIndex((line) => line.trimEnd().endsWith(`#region ${fragment}`));
  const end = lines.findIndex((line, index) => index > start && line.includes('#endregion'));
  return start < 0 || end < 0 ? undefined : lines.slice(start + 1, end).join('\n');
}
