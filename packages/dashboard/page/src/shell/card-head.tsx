import { Button } from './button.tsx';

export function CardHead({ title, onClose }: { title: string; onClose: () => void }) {
  return (
    <header class="watch-head">
      <h2>{title}</h2>
      <Button class="is-quiet" onClick={onClose} aria-label="Close">
        ✕
      </Button>
    </header>
  );
}
