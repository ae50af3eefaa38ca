// Timeouts whose only purpose is to stop a hung test. No test may depend on their values.

/**
 * The timeout of a child process. It is shorter than Mocha's, so the test can still kill the process and report its
 * output.
 */
export const PROCESS_TIMEOUT_MS = 240_000
