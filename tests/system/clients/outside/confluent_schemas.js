// The serializers of @confluentinc/schemaregistry, with kafkajs. See ../schemas.py for the arguments and commands.
const assert = require("assert");
const fs = require("fs");
const readline = require("readline");
const { create, createFileRegistry, createMutableRegistry, fromBinary } = require("@bufbuild/protobuf");
const { FileDescriptorSetSchema } = require("@bufbuild/protobuf/wkt");
const schemas = require("@confluentinc/schemaregistry");
const { Kafka, logLevel } = require("kafkajs");

const [brokers, urls, folder, descriptors] = process.argv.slice(2);
const ORDER = { id: 7, customer: { name: "Zoë" } };
const VALUE = schemas.SerdeType.VALUE;
const Order = createFileRegistry(fromBinary(FileDescriptorSetSchema, fs.readFileSync(descriptors))).getMessage("shop.Order");
const connect = () => new schemas.SchemaRegistryClient({ baseURLs: urls.split(","), retriesWaitMs: 50 });
const registry = connect();
const kafka = new Kafka({ brokers: brokers.split(","), logLevel: logLevel.NOTHING, retry: { retries: 10 } });

async function register(topic, schemaType, extension, name) {
  const text = (file) => fs.readFileSync(`${folder}/${file}.${extension}`, "utf8");
  const subject = `customer.${extension}`;
  await registry.register(subject, { schemaType, schema: text("customer") }, false);
  const version = await registry.getVersion(subject, { schemaType, schema: text("customer") }, false);
  await registry.register(`${topic}-value`, { schemaType, schema: text("order"), references: [{ name, subject, version }] }, false);
}

async function write(suffix) {
  await register(`avro-${suffix}`, "AVRO", "avsc", "shop.Customer");
  await register(`json-${suffix}`, "JSON", "json", "customer.json");
  const serializers = {
    avro: [new schemas.AvroSerializer(registry, VALUE, { useLatestVersion: true }), ORDER],
    json: [new schemas.JsonSerializer(registry, VALUE, { useLatestVersion: true, validate: true }), ORDER],
    protobuf: [new schemas.ProtobufSerializer(registry, VALUE, { autoRegisterSchemas: true, registry: createMutableRegistry(Order) }),
      create(Order, ORDER)],
  };
  const producer = kafka.producer();
  await producer.connect();
  for (const [kind, [serializer, value]] of Object.entries(serializers)) {
    const topic = `${kind}-${suffix}`;
    await producer.send({ topic, messages: [{ value: await serializer.serialize(topic, value) }] });
  }
  await producer.disconnect();
}

async function read(suffix, count) {
  const fresh = connect();
  const deserializers = {
    avro: new schemas.AvroDeserializer(fresh, VALUE, {}),
    json: new schemas.JsonDeserializer(fresh, VALUE, { validate: true }),
    protobuf: new schemas.ProtobufDeserializer(fresh, VALUE, {}),
  };
  const consumer = kafka.consumer({ groupId: `js-${suffix}-${Date.now()}`, maxWaitTimeInMs: 100 });
  await consumer.connect();
  await consumer.subscribe({ topics: Object.keys(deserializers).map((kind) => `${kind}-${suffix}`), fromBeginning: true });
  const records = [];
  await new Promise((resolve) => consumer.run({ eachMessage: async (record) => records.push(record) === 3 * count && resolve() }));
  await consumer.disconnect();
  for (const { topic, message } of records) {
    const value = await deserializers[topic.split("-")[0]].deserialize(topic, message.value, message.headers);
    assert.deepStrictEqual({ id: value.id, customer: { name: value.customer.name } }, ORDER);
  }
}

(async () => {
  for await (const line of readline.createInterface({ input: process.stdin })) {
    const [command, ...rest] = line.split(" ");
    await { write, read }[command](...rest);
    console.log("ok");
  }
})();
