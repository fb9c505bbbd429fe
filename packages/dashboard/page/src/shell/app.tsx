import { useEffect, useState } from 'preact/hooks';
import { ApiError, asApiError, askJson, onSessionExpired } from '../api/http.ts';
import { followLab, lab } from '../api/lab.ts';
import { source } from '../api/source.ts';
import { useStore } from '../api/store.ts';
import { BoardPage } from '../board/board-page.tsx';
import { Lessons } from '../lesson/lessons.tsx';
import { ObjectsPage } from '../objects/objects-page.tsx';
import { Contents, RECORDING_TABS, RecordingPage } from '../recording/recording-page.tsx';
import { RecordedTimeBar } from '../recording/recorded-time-bar.tsx';
import { StorePage } from '../store-page/store-page.tsx';
import { TimeBar } from '../time/time-bar.tsx';
import { Button } from './button.tsx';
import { Menu } from './menu.tsx';
import { Notices } from './notices.tsx';
import { link, route } from './route.ts';
import { toggleTheme } from './theme.ts';
import icon from '../icon.svg';

export interface Session {
  readonly lab: string;
  readonly hasToken: boolean;
}

const TABS = [
  ['board', 'Board'],
  ['objects', 'Objects'],
  ['store', 'etcd'],
] as const;

/** Ensures that the page has only one loop that polls the lab, however often the app renders. */
let isFollowing = false;
const RETRY_MS = 1500;

export function App() {
  const [session, setSession] = useState<Session | undefined>();
  const [problem, setProblem] = useState<ApiError | undefined>();
  useEffect(() => {
    onSessionExpired(() => setProblem(new ApiError(401, undefined, '')));
    const enter = () =>
      askJson<Session>('/session').then(
        (found) => {
          setSession(found);
          setProblem(undefined);
          document.title = `${found.lab} · kubelab`;
          if (!isFollowing) void followLab();
          isFollowing = true;
        },
        (error: unknown) => {
          setProblem(asApiError(error));
          if (!(error instanceof ApiError) || error.code !== 401) setTimeout(() => void enter(), RETRY_MS);
        },
      );
    void enter();
  }, []);
  if (problem !== undefined) return <Gate problem={problem} />;
  return session === undefined ? null : <Shell session={session} onSession={setSession} />;
}

function Shell({ session, onSession }: { session: Session; onSession: (next: Session) => void }) {
  const { parts } = useStore(route);
  const here = parts[0] ?? 'board';
  const { replay } = source;
  return (
    <div class="shell">
      <header class="top">
        <a class="brand" href="#/board">
          <img src={icon} alt="" />
          <span>
            kubelab <span class="lab">{session.lab}</span>
          </span>
        </a>
        <nav class="tabs" aria-label="Main navigation">
          {[...TABS, ...(replay === undefined ? [] : RECORDING_TABS)].map(([id, title]) => (
            <a key={id} href={link([id])} aria-current={here === id ? 'page' : undefined}>
              {title}
            </a>
          ))}
        </nav>
        <div class="rest">
          <Button class="is-quiet" onClick={toggleTheme} aria-label="Switch between dark and light theme">
            ◐
          </Button>
          {replay === undefined ? (
            <Identity session={session} onSession={onSession} />
          ) : (
            <Contents replay={replay} />
          )}
        </div>
      </header>
      {!session.hasToken && <Lessons />}
      <main class="main">
        <Notices />
        <ServerNotice />
        {here === 'objects' ? (
          <ObjectsPage />
        ) : here === 'store' ? (
          <StorePage />
        ) : replay !== undefined && here !== 'board' ? (
          <RecordingPage replay={replay} />
        ) : (
          <BoardPage />
        )}
      </main>
      {here !== 'store' && (replay === undefined ? <TimeBar /> : <RecordedTimeBar replay={replay} />)}
    </div>
  );
}

function ServerNotice() {
  const error = useStore(lab)?.error;
  return error === undefined ? null : (
    <div class="notices">
      <p class="notice" role="status">
        {error} The dashboard reconnects automatically.
      </p>
    </div>
  );
}

/** Renders a menu that shows the current user and allows switching users. */
function Identity({ session, onSession }: { session: Session; onSession: (next: Session) => void }) {
  const change = async (token: string) => {
    onSession(await askJson<Session>('/session', { method: 'POST', body: { token } }));
    location.reload();
  };
  const paste = () => {
    const token = prompt('Enter the token of a user or ServiceAccount:');
    if (token !== null && token.trim() !== '') void change(token);
  };
  return (
    <Menu
      label="Current user"
      items={[
        { label: 'Use a token …', act: paste },
        { label: 'Switch back to administrator', isHidden: !session.hasToken, act: () => void change('') },
      ]}
    >
      {session.hasToken ? 'Token user' : 'Administrator'}
    </Menu>
  );
}

/** Renders a full-page error if the browser has no access key or the lab is not responding. */
function Gate({ problem }: { problem: ApiError }) {
  const needsKey = problem.code === 401;
  return (
    <div class="gate">
      <h1>{needsKey ? 'This browser has no access key for the lab.' : 'The lab is not responding.'}</h1>
      {needsKey ? (
        <>
          <p>To get a new address with an access key, run:</p>
          <pre>./kubelab open</pre>
          <p>
            With Compose, run <code>docker compose restart dashboard-1</code>. The new address is the last one
            in <code>docker compose logs dashboard-1</code>.
          </p>
        </>
      ) : (
        <p>It may be stopped or still starting. The dashboard reconnects automatically.</p>
      )}
    </div>
  );
}
