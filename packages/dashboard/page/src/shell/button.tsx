import type { ComponentProps } from 'preact';

/** A button in the dashboard's style that does not submit a form. `class` adds variants such as `is-main`. */
export function Button({ class: variants = '', ...rest }: ComponentProps<'button'> & { class?: string }) {
  return <button type="button" class={`button ${variants}`.trim()} {...rest} />;
}
