import { TEXT_TAGS, type TextElement, type TextNode, textOf } from '@kubelab/ui-common/lesson';
import { type ComponentChild, h } from 'preact';
import { useState } from 'preact/hooks';
import { Button } from '../shell/button.tsx';

/**
 * Runs a command in the lesson's terminal, after Ctrl+C if it `interrupts`. Undefined if the lab has no
 * terminal.
 */
export type Typist = ((command: string, interrupts: boolean) => void) | undefined;

const COPIED_MS = 1200;

/**
 * Renders a lesson's text from parsed elements, never from raw HTML. An element only gets the attributes that
 * this function sets explicitly.
 */
export function LessonText({ nodes, type }: { nodes: readonly TextNode[]; type: Typist }) {
  const draw = (node: TextNode): ComponentChild => {
    if (typeof node === 'string') return node;
    const { tag, url = '', source } = node;
    const children = node.children.map(draw);
    if (node.action !== undefined) return <Code element={node} type={type} />;
    if (source !== undefined) return <SourceLink source={source} title={textOf(node)} />;
    if (tag === 'img') return url.startsWith('data:image/') ? <img src={url} alt={textOf(node)} /> : null;
    if (tag === 'a')
      return /^https?:/i.test(url)
        ? h('a', { href: url, target: '_blank', rel: 'noreferrer' }, children)
        : children;
    if (tag === 'ol') return <ol start={node.start}>{children}</ol>;
    return TEXT_TAGS.includes(tag) ? h(tag, null, children) : children;
  };
  return <div class="lesson-text">{nodes.map(draw)}</div>;
}

function Code({ element, type }: { element: TextElement; type: Typist }) {
  const [isCopied, setCopied] = useState(false);
  const text = textOf(element);
  const runs = element.action !== 'copy' && type !== undefined;
  const act = ({ target }: Event) => {
    // Ignore a click that finishes a text selection. A click on the button always counts, even if text is
    // selected.
    if (getSelection()?.isCollapsed === false && (target as Element).closest('button') === null) return;
    if (!runs)
      void navigator.clipboard.writeText(text).then(() => {
        setCopied(true);
        setTimeout(() => setCopied(false), COPIED_MS);
      });
    else type(text, element.action === 'interrupt');
  };
  const verb = runs ? 'Run' : isCopied ? 'Copied' : 'Copy';
  if (element.tag === 'pre')
    return (
      <div class="lesson-block" data-verb={verb} onClick={act}>
        <pre>{text}</pre>
        <Button aria-label={`${verb}: ${text}`}>{verb}</Button>
      </div>
    );
  // Copy-only snippets are not buttons, because there are many and each would be a tab stop.
  if (!runs)
    return (
      <code class="is-copy" title={verb} data-verb={verb} onClick={act}>
        {text}
      </code>
    );
  return (
    <button type="button" class="lesson-run" title={verb} onClick={act}>
      <code>{text}</code>
    </button>
  );
}

function SourceLink({ source, title }: { source: NonNullable<TextElement['source']>; title: string }) {
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      <button
        type="button"
        class="plain lesson-link"
        aria-expanded={isOpen}
        title={source.path}
        onClick={() => setOpen(!isOpen)}
      >
        {title}
      </button>
      {isOpen && (
        <code class="lesson-source" ref={reveal}>
          {withoutIndent(source.text)}
        </code>
      )}
    </>
  );
}

function reveal(element: HTMLElement | null): void {
  element?.scrollIntoView({ block: 'nearest' });
}

/** Removes the common indentation, because the pane is narrow. */
function withoutIndent(text: string): string {
  const width = (text.match(/^ *(?=\S)/gm) ?? []).reduce(
    (least, { length }) => Math.min(least, length),
    text.length,
  );
  return text.replaceAll(new RegExp(`^ {${width}}`, 'gm'), '');
}
