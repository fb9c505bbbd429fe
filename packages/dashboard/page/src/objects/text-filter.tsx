interface Props {
  readonly value: string;
  readonly onInput: (text: string) => void;
  readonly placeholder?: string;
}

/** The field that narrows a list to the entries with some text. */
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
