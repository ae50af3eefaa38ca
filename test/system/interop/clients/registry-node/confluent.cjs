// Implements the registry commands of ../README.md with @confluentinc/schemaregistry. Usage: confluent.cjs URL GENERATED.

const { readFileSync } = require('node:fs')
const { Agent } = require('node:https')
const { join } = require('node:path')

const { createFileRegistry, createMutableRegistry, fromBinary, fromJsonString, toJsonString } = require('@bufbuild/protobuf')
const { FileDescriptorSetSchema } = require('@bufbuild/protobuf/wkt')
const confluent = require('@confluentinc/schemaregistry')

const { login, serve, tls } = require('../contract/contract.cjs')
const { fromAvro, toAvro } = require('./avro-values.cjs')

const [url, generated] = process.argv.slice(2)
const { VALUE } = confluent.SerdeType
const messages = createFileRegistry(fromBinary(FileDescriptorSetSchema, readFileSync(join(generated, 'descriptors.pb'))))
const security = login && {
  createAxiosDefaults: { httpsAgent: new Agent(tls) },
  basicAuthCredentials: { credentialsSource: 'USER_INFO', userInfo: `${login.username}:${login.password}` } }

const client = () => new confluent.SchemaRegistryClient({ baseURLs: [url], ...security })

const register = ({ subject, type, schema, references }) =>
  client().register(subject, { schemaType: type, schema, references })

async function encode(command) {
  const { topic, type, message, json } = command
  if (type === 'PROTOBUF') {
    const options = { autoRegisterSchemas: true, registry: createMutableRegistry(messages) }
    const value = fromJsonString(messages.getMessage(message), json)
    return new confluent.ProtobufSerializer(client(), VALUE, options).serialize(topic, value)
  }
  // These serializers take no schema. They use a registered one, or else infer one from the value.
  await register({ ...command, subject: `${topic}-value` })
  const [Serializer, parse] = type === 'AVRO' ? [confluent.AvroSerializer, toAvro] : [confluent.JsonSerializer, JSON.parse]
  return new Serializer(client(), VALUE, { useLatestVersion: true }).serialize(topic, parse(json))
}

async function deserialize({ topic, type, bytes }) {
  const [Deserializer, print] = {
    AVRO: [confluent.AvroDeserializer, fromAvro],
    PROTOBUF: [confluent.ProtobufDeserializer, (value) => toJsonString(messages.getMessage(value.$typeName), value)],
    JSON: [confluent.JsonDeserializer, JSON.stringify]
  }[type]
  return print(await new Deserializer(client(), VALUE, {}).deserialize(topic, Buffer.from(bytes, 'base64')))
}

const serialize = async (command) => (await encode(command)).toString('base64')

serve({ register, serialize, deserialize }, (error) => error.errorCode ?? -1)
