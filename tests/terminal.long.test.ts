await import('./terminal.e2e.test.ts');
