// Mocha loads this file first. It makes every node that a test starts, in this process or a child process, fail on an
// internal error instead of containing it. It also makes an unhandled rejection fail the running test.

process.env.WEIR_FAIL_FAST = '1'

process.on('unhandledRejection', (reason) => { throw reason })
