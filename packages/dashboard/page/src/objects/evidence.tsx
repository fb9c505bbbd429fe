/** The parts that all answers of `why` share. They can quote a container's log, so they render only text. */
export function Evidence({ lines }: { lines: readonly string[] }) {
  return (
    <>
      {lines.map((line, index) => (
        <p key={index} class={line.startsWith('log: ') ? 'quoted-log' : 'quiet'}>
          {line}
        </p>
      ))}
    </>
  );
}

export function NextStep({ advice }: { advice: string }) {
  return (
    <p class="next-step">
      <b>Next:</b>{' '}
      {advice.split('`').map((part, index) => (index % 2 === 0 ? part : <code key={index}>{part}</code>))}
    </p>
  );
}
