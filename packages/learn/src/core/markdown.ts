/**
 * Converts a lesson's Markdown into a tree of allowed elements. Pure. LEARN-1: no scripts, styles, event
 * handlers or other attributes reach the dashboard.
 */
import { TEXT_TAGS, type TextElement, type TextNode, textOf } from '@kubelab/ui-common/lesson';
import { marked } from 'marked';
import { type DefaultTreeAdapterTypes, parseFragment } from 'parse5';

type HtmlNode = DefaultTreeAdapterTypes.ChildNode;

const DEPTH_MAX = 40;
/** These elements are removed together with their content. */
const DROPPED =
  /^(script|style|iframe|object|embed|svg|math|template|noscript|textarea|select|input|link|meta)$/;
/**
 * For these elements, the tags are removed and the content is kept. An unknown tag that is not listed here is
 * treated as a placeholder, such as `<pod-name>`.
 */
const UNWRAPPED =
  /^(div|span|center|font|u|s|small|big|mark|section|article|figure|figcaption|picture|tfoot|button|form)$/;

/**
 * A Unicode private-use character that marks an annotation such as `{{exec}}`. Markdown allows no text after
 * a closing fence, so the annotation is moved into the code block and prefixed with this character.
 */
const MARK = '\ue000';
const MARKED_FENCE = /^([ \t>]*)(`{3,}|~{3,})[ \t]*\{\{([\w ]*)\}\}.*$/gm;
const MARK_LINE = new RegExp(`\\n?[ \\t]*${MARK}([\\w ]*)\\n?$`);
/**
 * Matches HTML tags that need an empty line after them. Without it, the following Markdown would be parsed as
 * HTML.
 */
const TAG_LINE = /^(.*<\/summary>|[ \t]*<(?:br ?\/?|\/?details)>)[ \t]*$/gim;

export function parseMarkdown(text: string): TextNode[] {
  const prepared = text.replaceAll(MARKED_FENCE, `$1${MARK}$3\n$1$2`).replaceAll(TAG_LINE, '$1\n');
  return convertAll(parseFragment(marked.parse(prepared, { async: false })).childNodes, 0);
}

/** Returns the matching elements in document order. Matches that are nested in another match are omitted. */
export function elementsOf(
  nodes: readonly TextNode[],
  isWanted: (element: TextElement) => boolean,
): TextElement[] {
  return nodes.flatMap((node) => {
    if (typeof node === 'string') return [];
    return isWanted(node) ? [node] : elementsOf(node.children, isWanted);
  });
}

/** Replaces every element with the result of `change`, children first. */
export function mapElements(
  nodes: readonly TextNode[],
  change: (element: TextElement) => readonly TextNode[],
): TextNode[] {
  return nodes.flatMap((node) =>
    typeof node === 'string' ? [node] : change({ ...node, children: mapElements(node.children, change) }),
  );
}

function convertAll(nodes: readonly HtmlNode[], depth: number): TextNode[] {
  if (depth > DEPTH_MAX) throw new Error(`its elements are nested more than ${DEPTH_MAX} deep`);
  const converted: TextNode[] = [];
  for (const node of nodes.flatMap((each) => convert(each, depth))) {
    const before = converted.at(-1);
    const [marker, words = ''] = typeof node === 'string' ? (/^\{\{([\w ]*)\}\}/.exec(node) ?? []) : [];
    if (marker !== undefined && typeof before === 'object' && before.tag === 'code')
      converted.splice(-1, 1, { ...before, action: actionOf(words) }, textOf(node).slice(marker.length));
    else converted.push(node);
  }
  return converted;
}

function convert(node: HtmlNode, depth: number): TextNode[] {
  if ('value' in node) return [node.value.replaceAll(/(?![\n\t])\p{Cc}/gu, '')];
  if (!('tagName' in node) || DROPPED.test(node.tagName)) return [];
  const { tagName: tag } = node;
  const attribute = (name: string) =>
    node.attrs.find((each) => each.name === name)?.value.replaceAll(/\p{Cc}/gu, '');
  const children = convertAll(node.childNodes, depth + 1);
  switch (tag) {
    case 'a':
      return [{ tag, children, url: attribute('href') }];
    case 'img':
      return [{ tag, children: [attribute('alt') ?? ''], url: attribute('src') }];
    case 'ol':
      return [{ tag, children, start: Number.parseInt(attribute('start') ?? '', 10) || 1 }];
    case 'code':
      return [
        { tag, children, action: 'copy', language: /language-([\w-]+)/.exec(attribute('class') ?? '')?.[1] },
      ];
    case 'pre': {
      const text = children.map(textOf).join('');
      const language = elementsOf(children, () => true)[0]?.language?.toLowerCase();
      const action = actionOf(MARK_LINE.exec(text)?.[1] ?? 'copy');
      return [{ tag, children: [text.replace(MARK_LINE, '').trimEnd()], language, action }];
    }
    default:
      if (TEXT_TAGS.includes(tag)) return [{ tag, children }];
      return UNWRAPPED.test(tag) ? children : [`<${tag.replaceAll(/\p{Cc}/gu, '')}>`, ...children];
  }
}

function actionOf(words: string): TextElement['action'] {
  if (/\bexec/.test(words)) return /\binterrupt\b/.test(words) ? 'interrupt' : 'exec';
  return /\bcopy\b/.test(words) ? 'copy' : undefined;
}
