/**
 * Parses a boolean query parameter as Kubernetes servers do. It is false only if it is missing, `0` or
 * `false` (case-insensitive). For true, clients send `true`, `True` (Python), `1`, or the parameter without a
 * value.
 */
export function queryBoolean(text: string | null | undefined): boolean {
  return text !== null && text !== undefined && text !== '0' && text.toLowerCase() !== 'false';
}
