// Implements the registry commands of ../README.md with @kafkajs/confluent-schema-registry. Usage: kafkajs.cjs URL.

const { Agent } = require('node:https')

const { SchemaRegistry } = require('@kafkajs/confluent-schema-registry')

const { login, serve, tls } = require('../contract/contract.cjs')
const { fromAvro, toAvro } = require('./avro-values.cjs')

const client = () => new SchemaRegistry({ host: process.argv[2], ...login && { auth: login, agent: new Agent(tls) } })

async function register({ subject, type, schema, references }) {
  return (await client().register({ type, schema, references }, { subject })).id
}

/** protobufjs takes a 64-bit integer as two halves. */
function toProtobuf(json) {
  const { id, ...rest } = JSON.parse(json)
  return { ...rest, id: { low: Number(BigInt.asIntN(32, BigInt(id))), high: Number(BigInt(id) >> 32n) } }
}

async function serialize(command) {
  const id = await register({ ...command, subject: `${command.topic}-value` })
  const parse = { AVRO: toAvro, PROTOBUF: toProtobuf, JSON: JSON.parse }[command.type]
  return (await client().encode(id, parse(command.json))).toString('base64')
}

async function deserialize({ type, bytes }) {
  const value = await client().decode(Buffer.from(bytes, 'base64'))
  return type === 'AVRO' ? fromAvro(value) : JSON.stringify(value)
}

serve({ register, serialize, deserialize }, (error) => error.status ?? -1)
