interface Props {
  readonly value: string;
  readonly onInput: (text: string) => void;
  readonly placeholder?: string;
}

/** A search field that filters a list by text. */
export function TextFilter({ value, onInput, placeholder = 'Filter by text' }: Props) {
  return (
    <input
      class="field"
      type="search"
      placeholder={placeholder}
      aria-label="Filter by text"
      value={value}
      onInput={(event) => onInput(event.currentTarget.value)}
    />
  );
}
