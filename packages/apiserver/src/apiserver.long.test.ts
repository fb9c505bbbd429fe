await import('./apiserver.e2e.test.ts');
