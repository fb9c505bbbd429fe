/**
 * Formats a lesson's text for a terminal. Commands get their own lines and are never wrapped, so that they
 * can be copied. Pure.
 */
import { table } from '@kubelab/inspect/plain-text';
import { type TextElement, type TextNode, textOf } from '@kubelab/ui-common/lesson';
import { elementsOf } from './markdown.ts';

const BLOCKS = /^(blockquote|dd|details|dl|dt|h\d|hr|li|ol|p|pre|summary|table|ul)$/;
const SOURCE_LINES_MAX = 30;

export function terminalText(nodes: readonly TextNode[], columns: number): string {
  const parts: string[] = [];
  let run = '';
  for (const node of nodes) {
    if (typeof node === 'string' || !BLOCKS.test(node.tag)) run += inline(node);
    else {
      parts.push(wrap(run, columns), block(node, columns));
      run = '';
    }
  }
  return [...parts, wrap(run, columns)].filter((part) => part !== '').join('\n\n');
}

function block(element: TextElement, columns: number): string {
  const { tag, children } = element;
  const within = (name: RegExp, nodes = children) => elementsOf(nodes, (each) => name.test(each.tag));
  switch (tag) {
    case 'pre':
      // A here-document is not indented, because the shell would not recognize its terminator.
      return /<</.test(textOf(element)) ? textOf(element) : textOf(element).replaceAll(/^(?=.)/gm, '    ');
    case 'hr':
      return '';
    case 'blockquote':
      return terminalText(children, columns - 2).replaceAll(/^/gm, '| ');
    case 'table':
      return table(
        within(/^tr$/).map((row) =>
          within(/^t[dh]$/, row.children).map((cell) => inline(cell).trim().replaceAll(KEPT_SPACE, ' ')),
        ),
      ).trimEnd();
    case 'ol':
    case 'ul':
      return within(/^li$/)
        .map((item, index) => {
          const bullet = tag === 'ul' ? '- ' : `${(element.start ?? 1) + index}. `;
          const text = terminalText(item.children, columns - bullet.length);
          return bullet + text.replaceAll(/\n(?=.)/g, `\n${' '.repeat(bullet.length)}`);
        })
        .join('\n');
    default: {
      const text = terminalText(children, columns);
      // A terminal cannot open links. So if a paragraph consists only of a link to a short code excerpt, the
      // excerpt is printed below it.
      const [only] = tag === 'p' && children.length === 1 ? within(/^a$/) : [];
      const code = only?.source?.text;
      if (code !== undefined && code.split('\n').length <= SOURCE_LINES_MAX)
        return `${text}\n\n${block({ tag: 'pre', children: [code] }, columns)}`;
      return /^h\d$/.test(tag) ? `${text}\n${'-'.repeat(Math.min(text.length, columns))}` : text;
    }
  }
}

/** A placeholder for spaces in inline code, so that line wrapping does not split the code. */
const KEPT_SPACE = '\ue001';

function inline(node: TextNode): string {
  if (typeof node === 'string') return node.replaceAll(/\s+/g, ' ');
  const text = node.children.map(inline).join('');
  if (node.tag === 'br') return '\n';
  if (node.tag === 'code') return `\`${text.replaceAll(' ', KEPT_SPACE)}\``;
  if (node.tag === 'img') return `[image: ${text}]`;
  const target = node.source?.path ?? node.url;
  return target === undefined || text.includes(target) ? text : `${text} (${target})`;
}

function wrap(text: string, columns: number): string {
  const width = Math.max(columns, 20);
  const lines = text
    .trim()
    .split('\n')
    .flatMap((line) => line.match(new RegExp(`\\S.{0,${width - 1}}(?= |$)|\\S+`, 'g')) ?? []);
  return lines.map((line) => line.trimEnd().replaceAll(KEPT_SPACE, ' ')).join('\n');
}
