// Timeouts that only end a hang. No test may depend on their values.

/** For a child process. It is below Mocha's timeout, so that the test can report the output and leaves no process. */
export const PROCESS_TIMEOUT_MS = 240_000
