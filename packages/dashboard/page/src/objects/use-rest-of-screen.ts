import { useLayoutEffect, useRef } from 'preact/hooks';

/**
 * Sets `--top` to the element's distance from the top of the page, so that its style can end it above the
 * time bar.
 */
export function useRestOfScreen() {
  const box = useRef<HTMLDivElement>(null);
  const measure = () =>
    box.current?.style.setProperty(
      '--top',
      `${Math.round(box.current.getBoundingClientRect().top + scrollY)}px`,
    );

  useLayoutEffect(measure);
  useLayoutEffect(() => {
    const observer = new ResizeObserver(() => requestAnimationFrame(measure));
    observer.observe(box.current?.closest('.objects') ?? document.body);
    return () => observer.disconnect();
  }, []);
  return box;
}
