/**
 * Replaces `$(NAME)` with the value of NAME. `$$(NAME)` produces the literal text `$(NAME)`, and unknown
 * names are not replaced. A name ends at the first `)`, so references cannot be nested. Upstream:
 * `k8s.io/kubernetes/third_party/forked/golang/expansion`.
 */
export function expand(text: string, lookup: (name: string) => string | undefined): string {
  return text.replace(/\$(\$|\(([^)]*)\))/g, (all, what: string, name: string | undefined) => {
    if (what === '$') return '$';
    return name === undefined ? all : (lookup(name) ?? all);
  });
}

export function expandAll(
  texts: readonly string[] | undefined,
  env: ReadonlyMap<string, string>,
): string[] | undefined {
  return texts?.map((text) => expand(text, (name) => env.get(name)));
}
