// The JavaScript side of the contract in ../README.md: one command a line in, one answer a line out.

const { readFileSync } = require('node:fs')
const { createInterface } = require('node:readline')

/** Files and login by which a client proves who it is; undefined where it need not. */
const { KAFKA_CA, KAFKA_CERT, KAFKA_USER: user, KAFKA_PASSWORD: password } = process.env
const tls = KAFKA_CA === undefined ? undefined : {
  ca: readFileSync(KAFKA_CA),
  ...KAFKA_CERT === undefined ? {} : { cert: readFileSync(KAFKA_CERT), key: readFileSync(KAFKA_CERT) } }
const login = user === undefined ? undefined : { username: user, password }

const START = -2
const END = -1

const decoded = (text) => text === null ? null : Buffer.from(text, 'base64')
const encoded = (bytes) => bytes === null || bytes === undefined ? null : Buffer.from(bytes).toString('base64')

/** The records of a command, with bytes in place of base64; headers are pairs. */
const recordsOf = ({ records }) => records.map(({ key, value, headers, time }) => ({
  key: decoded(key), value: decoded(value), headers: headers.map((h) => [h.key, decoded(h.value)]), time }))

/** A record for an answer: bytes and header pairs as the client gave them. */
const record = ({ key, value, headers, time, offset }) => ({
  key: encoded(key), value: encoded(value), time: Number(time), offset: Number(offset),
  headers: headers.map(([name, bytes]) => ({ key: String(name), value: encoded(bytes) })) })

/** A record that a member of a group read. */
const groupRecord = (message) => ({ topic: message.topic, partition: message.partition, ...record(message) })

/** `codeOf` gives the number of an error of Kafka, or -1. */
async function serve(operations, codeOf) {
  for await (const line of createInterface({ input: process.stdin })) {
    const command = JSON.parse(line)
    let answer
    try {
      answer = { ok: await operations[command.op](command) }
    } catch (error) {
      answer = { error: codeOf(error), message: String(error) }
    }
    process.stdout.write(`${JSON.stringify(answer)}\n`)
  }
}

module.exports = { login, tls, START, END, recordsOf, record, groupRecord, serve }
