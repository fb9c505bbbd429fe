import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';

export interface MenuItem {
  readonly label: string;
  readonly isDanger?: boolean;
  readonly isHidden?: boolean;
  readonly act: () => void;
}

interface Props {
  readonly label: string;
  readonly children: ComponentChildren;
  readonly items: readonly MenuItem[];
  readonly className?: string;
}

/** A button that opens a menu of actions. The arrow keys navigate the menu, and Escape closes it. */
export function Menu({ label, children, items, className = 'button is-quiet' }: Props) {
  const [isOpen, setOpen] = useState(false);
  const box = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    if (!isOpen) return undefined;
    box.current?.querySelector<HTMLElement>('.menu-list button')?.focus();
    const close = (event: Event) => {
      if (!(event.target instanceof Node) || box.current?.contains(event.target) !== true) setOpen(false);
    };
    const stop = new AbortController();
    for (const type of ['pointerdown', 'focusin']) document.addEventListener(type, close, stop);
    return () => stop.abort();
  }, [isOpen]);
  const closeMenu = () => {
    setOpen(false);
    box.current?.querySelector<HTMLElement>('button')?.focus();
  };
  const onKeyDown = (event: KeyboardEvent) => {
    const buttons = [...(box.current?.querySelectorAll<HTMLElement>('.menu-list button') ?? [])];
    const at = buttons.indexOf(document.activeElement as HTMLElement);
    const step = event.key === 'ArrowDown' ? 1 : event.key === 'ArrowUp' ? -1 : 0;
    if (event.key === 'Escape') closeMenu();
    else if (step !== 0 && isOpen) {
      event.preventDefault();
      buttons[(at + step + buttons.length) % buttons.length]?.focus();
    }
  };
  const shown = items.filter(({ isHidden }) => isHidden !== true);
  if (shown.length === 0) return null;
  return (
    <div class="menu" ref={box} onKeyDown={onKeyDown}>
      <button
        type="button"
        class={className}
        aria-label={label}
        aria-haspopup="menu"
        aria-expanded={isOpen}
        onClick={() => setOpen(!isOpen)}
      >
        {children}
      </button>
      {isOpen && (
        <div class="menu-list" role="menu">
          {shown.map((item) => (
            <button
              type="button"
              role="menuitem"
              key={item.label}
              class={item.isDanger === true ? 'is-danger' : ''}
              onClick={() => {
                closeMenu();
                item.act();
              }}
            >
              {item.label}
            </button>
          ))}
        </div>
      )}
    </div>
  );
}
