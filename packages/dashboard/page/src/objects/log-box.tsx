import { plainText, withoutColours } from '@kubelab/inspect/plain-text';
import type { ComponentChildren } from 'preact';
import { memo } from 'preact/compat';
import { useLayoutEffect, useRef } from 'preact/hooks';
import type { LogBlock } from '../../../src/core/log-lines.ts';
import { useRestOfScreen } from './use-rest-of-screen.ts';

/** Which part of `pod/container` precedes each line. */
export type Prefix = 'none' | 'container' | 'both';

interface Props {
  readonly blocks: readonly LogBlock[];
  readonly prefix: Prefix;
  readonly isFollowing: boolean;
  /** Called when the user scrolls away from the newest lines. */
  readonly onScrollUp: () => void;
  /** Shown below the lines. */
  readonly children: ComponentChildren;
}

const END_PX = 40;
/** The golden angle, which keeps the hues of any number of sources far apart. */
const HUE_STEP = 137.5;

/** Draws log lines. The browser lays out only the blocks that are in view, so a long log stays quick. */
export function LogBox({ blocks, prefix, isFollowing, onScrollUp, children }: Props) {
  const box = useRestOfScreen();
  const hues = useRef(new Map<string, number>()).current;
  const last = useRef({ top: 0, first: blocks[0]?.lines[0] }).current;

  useLayoutEffect(() => {
    const element = box.current;
    const [before, first] = [last.first, blocks[0]?.lines[0]];
    if (element === null) return;

    if (isFollowing) element.scrollTop = element.scrollHeight;
    else if (before !== undefined && before !== first) scrollToTime(element, blocks, before.time);
    [last.top, last.first] = [element.scrollTop, first];
  }, [blocks, isFollowing]);

  const onScroll = ({ currentTarget }: Event) => {
    const { scrollTop, scrollHeight, clientHeight } = currentTarget as HTMLElement;
    if (scrollTop < last.top && scrollHeight - scrollTop - clientHeight > END_PX) onScrollUp();
    last.top = scrollTop;
  };

  return (
    <div
      class="log-box log-lines card"
      ref={box}
      role="log"
      aria-label="Log"
      tabIndex={0}
      onScroll={onScroll}
    >
      {blocks.map((block) => (
        <Block key={block.id} block={block} prefix={prefix} hues={hues} />
      ))}
      {children}
    </div>
  );
}

/** After earlier lines were loaded, returns to the line that used to be the first. */
function scrollToTime(box: HTMLElement, blocks: readonly LogBlock[], wanted: string): void {
  const index = blocks.findIndex(({ lines }) => (lines.at(-1)?.time ?? '') >= wanted);
  const [lines, element] = [blocks[index]?.lines, box.children[index]];
  if (lines === undefined || !(element instanceof HTMLElement)) return;
  const share = lines.findIndex(({ time }) => time >= wanted) / lines.length;
  box.scrollTop = element.offsetTop + share * element.offsetHeight - box.clientHeight / 2;
}

const Block = memo(
  ({ block: { lines }, prefix, hues }: { block: LogBlock; prefix: Prefix; hues: Map<string, number> }) => {
    const texts = lines.map(({ text }) => `${plainText(withoutColours(text))}\n`);
    const labelOf = (source: string) => {
      if (!hues.has(source)) hues.set(source, (210 + hues.size * HUE_STEP) % 360);
      return (
        <b style={{ '--hue': String(hues.get(source)) }}>
          {prefix === 'both' ? source : source.split('/')[1]}{' '}
        </b>
      );
    };
    return (
      <pre style={{ '--lines': String(lines.length) }}>
        {prefix === 'none'
          ? texts.join('')
          : lines.flatMap(({ source }, index) => [labelOf(source), texts[index]])}
      </pre>
    );
  },
);
