// KafkaShareConsumer and Kafka's share group tools: JavaQueues BROKERS. PIDS lists the processes of brokers 1 to 3; one is killed.
// TROUPE is the path of the troupe program.
import java.io.*;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import java.util.stream.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.*;
import org.apache.kafka.common.utils.internals.*;

public class JavaQueues {
  static final String SHARE_GROUPS = "consumer.group.ShareGroupCommand ";
  static String brokers;
  static Admin admin;

  static void expect(String what, Object got, String pattern) {
    var text = got.toString().replaceAll("\\s+", " ");
    System.out.println((text.matches(pattern) ? "ok " : "FAILED ") + what + ": " + text);
  }

  static Map<String, Object> config(String settings) {
    return Stream.of(("bootstrap.servers=" + brokers + " " + settings).split(" ")).map(one -> one.split("="))
        .collect(Collectors.toMap(one -> one[0], one -> one[1]));
  }

  static Producer<String, String> producer(String settings) {
    return new KafkaProducer<>(config(settings), new StringSerializer(), new StringSerializer());
  }

  /** A topic with the values 0 to count - 1, and a group of the same name that reads it from the start. */
  static void queue(String name, int partitions, int count, String... groupConfigs) throws Exception {
    var changes = Stream.concat(Stream.of("share.auto.offset.reset=earliest"), Stream.of(groupConfigs)).map(one -> one.split("="))
        .map(one -> new AlterConfigOp(new ConfigEntry(one[0], one[1]), AlterConfigOp.OpType.SET)).toList();
    admin.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.GROUP, name), changes)).all().get();
    admin.createTopics(List.of(new NewTopic(name, partitions, (short) 3))).all().get();
    try (var producer = producer("compression.type=lz4 batch.size=500 max.in.flight.requests.per.connection=1")) {
      IntStream.range(0, count).forEach(i -> producer.send(new ProducerRecord<>(name, i % partitions, "key", "" + i)));
    }
  }

  static ShareConsumer<String, String> join(String name, String settings) {
    var member = new KafkaShareConsumer<>(config("fetch.max.wait.ms=100 group.id=" + name + " " + settings), new StringDeserializer(),
                                          new StringDeserializer());
    member.subscribe(List.of(name));
    return member;
  }

  static void work(ShareConsumer<String, String> member, java.util.function.Consumer<ConsumerRecord<String, String>> handle,
                   Callable<Boolean> done) throws Exception {
    for (long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(60); !done.call() && System.nanoTime() < end;)
      member.poll(Duration.ofMillis(100)).forEach(handle);
  }

  static void run(String command, String expected) throws Exception {
    var words = (command + " --bootstrap-server " + brokers).split(" ", 2);
    var main = Class.forName("org.apache.kafka.tools." + words[0]).getMethod("main", String[].class);
    var original = System.out;
    var printed = new ByteArrayOutputStream();
    System.setOut(new PrintStream(printed, true));
    try {
      main.invoke(null, (Object) words[1].split(" "));
    } finally {
      System.setOut(original);
    }
    expect(command, printed, ".*" + expected + ".*");
  }

  static void manyWorkers() throws Exception {
    queue("many", 2, 5000);
    var seen = new ConcurrentLinkedQueue<String>();
    Callable<Object> worker = () -> {
      try (var member = join("many", "max.poll.records=20")) {
        work(member, record -> seen.add(record.value()), () -> seen.size() >= 5000);
        return member.commitSync();
      }
    };
    var pool = Executors.newCachedThreadPool();
    for (var outcome : pool.invokeAll(Collections.nCopies(5, worker)))
      outcome.get();
    pool.shutdown();
    expect("five workers get each record once", seen.size() + " " + Set.copyOf(seen).size(), "5000 5000");
  }

  static void explicitAcknowledgements() throws Exception {
    queue("dead", 1, 0);
    queue("jobs", 1, 4, "share.delivery.count.limit=2", "errors.deadletterqueue.topic.name=dead");
    var seen = new ArrayList<String>();
    try (var member = join("jobs", "share.acknowledgement.mode=explicit share.acquire.mode=record_limit max.poll.records=1")) {
      work(member, record -> {
        var type = AcknowledgeType.forId((byte) (record.offset() + 1));
        member.acknowledge(record, type == AcknowledgeType.RENEW && seen.contains("3#1") ? AcknowledgeType.ACCEPT : type);
        seen.add(record.value() + "#" + record.deliveryCount().get());
      }, () -> seen.size() >= 6);
      expect("accept, release, reject, renew", seen.stream().sorted().toList(), ".0#1, 1#1, 1#2, 2#1, 3#1, 3#1.");
      expect("commit and lock timeout", member.commitSync().values() + " " + member.acquisitionLockTimeoutMs().get(), ".Optional.empty. 30000");
      run(SHARE_GROUPS + "--describe --group jobs --members --verbose", "jobs:0");
      run(SHARE_GROUPS + "--describe --group jobs --state", "Stable 1");
    }
    run("consumer.ConsoleShareConsumer --group dead --topic dead --max-messages 2 --timeout-ms 30000 --formatter-property print.headers=true",
        "offset:1,.*count:2,.*delivery limit reached 1 .*offset:2,.*rejected 2");
  }

  static void tools() throws Exception {
    run("GroupsCommand --list --share", "many Share share");
    run(SHARE_GROUPS + "--list --state", "many Empty");
    run(SHARE_GROUPS + "--describe --group many", "many many 0 2500 0 many many 1 2500 0");
    run(SHARE_GROUPS + "--reset-offsets --group many --topic many --to-earliest --execute", "many many 0 0");
    run(SHARE_GROUPS + "--describe --group many", "many many 0 0 2500 many many 1 0 2500");
    run("ShareConsumerPerformance --group many --topic many --num-records 5000 --threads 2", ", 5000, ");
    run(SHARE_GROUPS + "--delete-offsets --group many --topic many", "many Successful");
    run(SHARE_GROUPS + "--delete --group many", "was successful");
  }

  static void isolation() throws Exception {
    queue("isolated", 1, 0, "share.isolation.level=read_committed");
    var seen = new ArrayList<String>();
    try (var producer = producer("transactional.id=queues"); var member = join("isolated", "")) {
      producer.initTransactions();
      for (var value : List.of("aborted", "first", "aborted", "last")) {
        producer.beginTransaction();
        producer.send(new ProducerRecord<>("isolated", value)).get();
        member.poll(Duration.ofMillis(200)).forEach(record -> seen.add(record.value()));
        if (value.equals("aborted"))
          producer.abortTransaction();
        else
          producer.commitTransaction();
      }
      work(member, record -> seen.add(record.value()), () -> seen.contains("last"));
    }
    expect("read_committed", seen, ".first, last.");
  }

  /** A worker of the command line and a Java consumer take single jobs out of the same large batches. */
  static void besideCommandWorker(String codec) throws Exception {
    var name = "mixed-" + codec;
    queue(name, 2, 0, "share.delivery.backoff.ms=200");
    var padding = new Random(1).ints(100, 0, 1_000_000).mapToObj(Integer::toString).collect(Collectors.joining());
    try (var producer = producer("linger.ms=1000 batch.size=500000 compression.type=" + codec)) {
      IntStream.range(0, 200).forEach(i -> producer.send(new ProducerRecord<>(name, i % 2, "key", i + " " + i + padding)));
    }
    // It fails the first run of every odd job, which either member may then get.
    var worker = new ProcessBuilder(System.getenv("TROUPE"), "consume", name, "--queue", "--group", name, "--server", brokers,
                                    "--parallel", "2", "--exec", "--", "sh", "-c",
                                    "read job rest; sleep 0.1; [ $((job % 2)) = 0 -o $TROUPE_JOB_DELIVERY != 1 ] && echo $job")
        .redirectError(ProcessBuilder.Redirect.DISCARD).start();
    var byCommand = new ConcurrentLinkedQueue<String>();
    var reader = new Thread(() -> worker.inputReader().lines().forEach(byCommand::add));
    reader.start();
    var byJava = new ArrayList<String>();
    try (var member = join(name, "share.acquire.mode=record_limit max.poll.records=2")) {
      work(member, record -> {
        var job = "" + (2 * record.offset() + record.partition());
        byJava.add(record.value().equals(job + " " + job + padding) ? job : "wrong");
        java.util.concurrent.locks.LockSupport.parkNanos(30_000_000);
      }, () -> byJava.size() + byCommand.size() >= 200);
    } finally {
      worker.toHandle().destroy();
      reader.join();
    }
    var all = Stream.concat(byJava.stream(), byCommand.stream()).toList();
    expect("beside a command's worker, with " + codec + ": jobs, distinct, wrong, both had some",
           all.size() + " " + Set.copyOf(all).size() + " " + all.contains("wrong") + " " + !(byJava.isEmpty() || byCommand.isEmpty()),
           "200 200 false true");
  }

  static void failover() throws Exception {
    queue("failover", 3, 3000);
    var seen = new HashSet<String>();
    var confirmed = new HashSet<String>();
    var repeated = new ArrayList<String>();
    try (var member = join("failover", "max.poll.records=20")) {
      member.setAcknowledgementCommitCallback((offsets, error) -> offsets.forEach((of, all) ->
          all.stream().filter(at -> error == null).forEach(at -> confirmed.add(of.partition() + "@" + at))));
      for (int goal : new int[] {1000, 3000}) {
        work(member, record -> {
          seen.add(record.value());
          if (confirmed.contains(record.partition() + "@" + record.offset()))
            repeated.add(record.value());
        }, () -> seen.size() >= goal);
        if (goal == 1000) { // the coordinator, which also leads a partition
          int node = admin.describeShareGroups(List.of("failover")).all().get().get("failover").coordinator().id();
          ProcessHandle.of(Long.parseLong(System.getenv("PIDS").split(",")[node - 1])).get().destroyForcibly();
        }
      }
    }
    expect("seen, mostly confirmed, and repeated across a failover", seen.size() + " " + (confirmed.size() > 2000) + " " + repeated, "3000 true ..");
  }

  public static void main(String[] arguments) throws Exception {
    brokers = arguments[0];
    admin = Admin.create(config(""));
    Exit.setExitProcedure((code, message) -> {});
    System.out.println("Java " + AppInfoParser.getVersion());
    manyWorkers();
    explicitAcknowledgements();
    tools();
    isolation();
    for (var codec : List.of("none", "lz4", "zstd"))
      besideCommandWorker(codec);
    failover();
  }
}
