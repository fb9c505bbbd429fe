import { harmless } from '@kubelab/component-base/errors';
import { commandFor, type CommandTarget } from '@kubelab/ui-common/commands';
import { useEffect, useState } from 'preact/hooks';
import type { Session } from '../../../src/core/session.ts';
import { ApiError, asApiError, askJson, onSessionExpired } from '../api/http.ts';
import { followLab } from '../api/lab.ts';
import { session } from '../api/session.ts';
import { source } from '../api/source.ts';
import { useStore } from '../api/store.ts';
import { BoardPage } from '../board/board-page.tsx';
import { Lessons } from '../lesson/lessons.tsx';
import { ObjectsPage } from '../objects/objects-page.tsx';
import { Contents, RECORDING_TABS, RecordingPage } from '../recording/recording-page.tsx';
import { RecordedTimeBar } from '../recording/recorded-time-bar.tsx';
import { StorePage } from '../store-page/store-page.tsx';
import { TimeBar } from '../time/time-bar.tsx';
import { Boundary } from './boundary.tsx';
import { Button } from './button.tsx';
import { Confirmation } from './dialog.tsx';
import { Identity } from './identity.tsx';
import { LabNotice } from './lab-notice.tsx';
import { Notices } from './notices.tsx';
import { link, route } from './route.ts';
import { toggleTheme } from './theme.ts';
import icon from '../icon.svg';

const TABS = [
  ['board', 'Board'],
  ['objects', 'Objects'],
  ['store', 'etcd'],
] as const;

/** Ensures that the page has only one loop that polls the lab, however often the app renders. */
let isFollowing = false;
const RETRY_MS = 1500;

export function App() {
  const [isSignedIn, setSignedIn] = useState(false);
  const [problem, setProblem] = useState<ApiError | undefined>();
  useEffect(() => {
    onSessionExpired(() => setProblem(new ApiError(401, undefined, '')));
    const enter = () =>
      askJson<Session>('/session').then(
        (found) => {
          session.set({ ...session.value, ...found });
          setSignedIn(true);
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
  return isSignedIn ? <Shell /> : null;
}

function Shell() {
  const { parts } = useStore(route);
  const here = parts[0] ?? 'board';
  const { replay } = source;
  return (
    <div class="shell">
      <header class="top">
        <a class="brand" href="#/board">
          <img src={icon} alt="" />
          <span>
            kubelab <span class="lab">{session.value.lab}</span>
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
          {replay === undefined ? <Identity /> : <Contents replay={replay} />}
        </div>
      </header>
      <Boundary>{!session.value.hasToken && <Lessons />}</Boundary>
      <main class="main">
        <LabNotice />
        <Boundary key={here}>
          {here === 'objects' ? (
            <ObjectsPage />
          ) : here === 'store' ? (
            <StorePage />
          ) : replay !== undefined && here !== 'board' ? (
            <RecordingPage replay={replay} />
          ) : (
            <BoardPage />
          )}
        </Boundary>
      </main>
      <Boundary>
        {here !== 'store' && (replay === undefined ? <TimeBar /> : <RecordedTimeBar replay={replay} />)}
      </Boundary>
      <Notices />
      <Confirmation />
    </div>
  );
}

/** Renders a full-page error if the browser has no access key or the lab is not responding. */
function Gate({ problem }: { problem: ApiError }) {
  const needsKey = problem.code === 401;
  const [target, setTarget] = useState<CommandTarget>(session.value);
  useEffect(() => {
    if (needsKey)
      askJson<CommandTarget>('/target').then(setTarget, harmless('the command is then for the default lab'));
  }, [needsKey]);
  return (
    <div class="gate">
      <h1>{needsKey ? 'This browser has no access key for the lab.' : 'The lab is not responding.'}</h1>
      {needsKey ? (
        <>
          <p>This command prints a new address with an access key:</p>
          <pre>{commandFor(target, 'kubelab open')}</pre>
        </>
      ) : (
        <p>It may be stopped or still starting. The page reconnects when it is back.</p>
      )}
    </div>
  );
}
