/**
 * Renders the sample recording, which is committed and so cannot bundle Preact. It has only the functions
 * that the recording viewer imports, and walks the whole tree after each change, which is fast enough for a
 * small lab.
 */
type Props = Readonly<Record<string, unknown>>;
type Component = (props: Props) => unknown;
type Effect = () => void | (() => void);
type Deps = readonly unknown[] | undefined;

interface Description {
  readonly type: string | Component;
  readonly props: Props;
  readonly key?: unknown;
}

interface Hook {
  value?: unknown;
  deps?: Deps;
  cleanUp?: ReturnType<Effect>;
}

/** A mounted element, text or component. */
interface Instance {
  readonly id: string;
  readonly type: Description['type'];
  readonly node: HTMLElement | Text | undefined;
  readonly hooks: Hook[];
  props: Props;
  children: Instance[];
  /** What a component last returned. It is absent if the component has to run again. */
  output?: { readonly value: unknown } | undefined;
  onError?: (error: unknown) => void;
}

const TEXT = '#text';
/** The user changes these, so the attribute of the same name does not control them. */
const PROPERTIES = ['value', 'checked', 'defaultValue'];

let running: { readonly instance: Instance; hookCount: number };
let effects: (() => void)[] = [];
let redraw = (): void => undefined;

export const Fragment: Component = ({ children }) => children;
export const jsx = (type: Description['type'], props: Props, key?: unknown): Description => ({
  type,
  props,
  key,
});
export const jsxs = jsx;
export const h = (type: string, props: Props | null, ...children: unknown[]) =>
  jsx(type, { ...props, children });
export const memo = (component: Component) => component;

export function render(content: unknown, parent: HTMLElement): void {
  let instances: Instance[] = [];
  let isDue = false;
  const draw = () => {
    isDue = false;
    instances = reconcile(instances, content);
    place(parent, instances);

    const due = effects;
    effects = [];
    for (const effect of due) effect();
  };
  redraw = () => {
    if (!isDue) queueMicrotask(draw);
    isDue = true;
  };
  draw();
}

/** Updates the instances that have the same type and key or position as before, and replaces the others. */
function reconcile(earlier: readonly Instance[], content: unknown): Instance[] {
  const left = new Map(earlier.map((instance) => [instance.id, instance]));
  const instances = (Array.isArray(content) ? content : [content]).flatMap((child: unknown, index) => {
    if (child === null || child === undefined || typeof child === 'boolean') return [];
    const { type, props, key } = Array.isArray(child)
      ? jsx(Fragment, { children: child })
      : typeof child === 'object'
        ? (child as Description)
        : jsx(TEXT, { text: child });

    const id = key === undefined ? `at ${index}` : JSON.stringify(key);
    const found = left.get(id);
    if (found?.type === type) left.delete(id);
    const instance = found?.type === type ? found : create(id, type);
    update(instance, props);
    return instance;
  });

  for (const instance of left.values()) unmount(instance);
  return instances;
}

function create(id: string, type: Description['type']): Instance {
  const node =
    type === TEXT ? new Text() : typeof type === 'string' ? document.createElement(type) : undefined;
  return { id, type, node, hooks: [], props: {}, children: [] };
}

function update(instance: Instance, props: Props): void {
  const { type, node, props: old } = instance;
  instance.props = props;

  if (typeof type === 'function') {
    running = { instance, hookCount: 0 };
    if (props !== old || instance.output === undefined) {
      // The component clears this if it sets its state while it runs.
      const output: { value: unknown } = (instance.output = { value: undefined });
      const start = effects.length;
      output.value = type(props);
      const own = effects.splice(start);
      updateChildren(instance, output.value);
      effects.push(...own);
    } else updateChildren(instance, instance.output.value);
  } else if (node instanceof Text) {
    if (props.text !== old.text) node.data = String(props.text);
  } else if (node !== undefined) {
    instance.children = reconcile(instance.children, props.children);
    place(node, instance.children);
    // The value comes last, because it depends on the options, the type and the range.
    const names = Object.keys({ ...old, ...props }).toSorted(
      (a, b) => Number(a === 'value') - Number(b === 'value'),
    );
    for (const name of names) if (props[name] !== old[name]) setProp(node, name, props[name], old[name]);
  }
}

function updateChildren(instance: Instance, content: unknown): void {
  try {
    instance.children = reconcile(instance.children, content);
  } catch (error) {
    if (instance.onError === undefined) throw error;
    instance.onError(error);
  }
}

function setProp(element: HTMLElement, name: string, value: unknown, old: unknown): void {
  if (name === 'children') return;
  if (name === 'ref') setRef(value, element);
  else if (name.startsWith('on')) {
    const event = name.slice(2).toLowerCase();
    element.removeEventListener(event, old as EventListener);
    element.addEventListener(event, value as EventListener);
  } else if (name === 'style') {
    element.style.cssText = '';
    for (const [property, text] of Object.entries(value ?? {}))
      element.style.setProperty(property.replaceAll(/[A-Z]/g, '-$&').toLowerCase(), String(text));
  } else if (PROPERTIES.includes(name)) Reflect.set(element, name, value ?? '');
  else if (value === undefined || value === null || (value === false && !name.includes('-')))
    element.removeAttribute(name);
  else element.setAttribute(name, value as string);
}

function setRef(ref: unknown, element: Node | null): void {
  if (typeof ref === 'function') effects.push(() => void ref(element));
  else if (ref) Reflect.set(ref, 'current', element);
}

/** Puts the nodes in order. Those that are already in place are not moved, so that they keep the focus. */
function place(parent: HTMLElement, instances: readonly Instance[]): void {
  const nodesOf = ({ node, children }: Instance): Node[] =>
    node === undefined ? children.flatMap(nodesOf) : [node];
  let next = parent.firstChild;
  for (const node of instances.flatMap(nodesOf)) {
    if (node === next) next = next.nextSibling;
    else parent.insertBefore(node, next);
  }
}

function unmount({ node, hooks, children }: Instance): void {
  for (const { cleanUp } of hooks) if (typeof cleanUp === 'function') cleanUp();
  for (const child of children) unmount(child);
  node?.remove();
}

/** Returns the component's next hook, and calls `onChange` at first and whenever `deps` change. */
function useHook(deps: Deps, onChange: (hook: Hook) => void): Hook {
  const hook = (running.instance.hooks[running.hookCount++] ??= {});
  const isSame = hook.deps !== undefined && deps?.every((each, at) => Object.is(each, hook.deps?.[at]));
  hook.deps = deps;
  if (isSame !== true) onChange(hook);
  return hook;
}

export const useMemo = <T>(compute: () => T, deps: Deps) =>
  useHook(deps, (hook) => (hook.value = compute())).value as T;
export const useCallback = <T>(callback: T, deps: Deps) => useMemo(() => callback, deps);
export const useRef = <T>(current: T) => useMemo(() => ({ current }), []);

export function useEffect(effect: Effect, deps?: Deps): void {
  useHook(deps, (hook) =>
    effects.push(() => {
      if (typeof hook.cleanUp === 'function') hook.cleanUp();
      hook.cleanUp = effect();
    }),
  );
}
export const useLayoutEffect = useEffect;

export function useState(initial?: unknown): [unknown, (next: unknown) => void] {
  const { instance } = running;
  const resolve = (given: unknown, old?: unknown): unknown =>
    typeof given === 'function' ? given(old) : given;
  const state = useMemo(() => ({ value: resolve(initial) }), []);
  const set = useCallback((next: unknown) => {
    const old = state.value;
    state.value = resolve(next, old);
    if (Object.is(state.value, old)) return;
    instance.output = undefined;
    redraw();
  }, []);
  return [state.value, set];
}

export function useErrorBoundary(report: (error: unknown) => void): [unknown, () => void] {
  const [error, setError] = useState();
  running.instance.onError = (thrown) => {
    report(thrown);
    setError(() => thrown);
  };
  return [error, () => setError(undefined)];
}
