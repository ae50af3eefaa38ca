// Mocha loads this first. Every node that a test starts, in this process or another, fails on an internal error
// instead of containing it, and an unhandled rejection fails the running test.

process.env.WEIR_FAIL_FAST = '1'

process.on('unhandledRejection', (reason) => { throw reason })
