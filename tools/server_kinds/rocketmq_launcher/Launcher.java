// SPDX-License-Identifier: Apache-2.0
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.rocketmq.auth.authentication.enums.UserType;
import org.apache.rocketmq.auth.authentication.model.User;
import org.apache.rocketmq.auth.authorization.enums.Decision;
import org.apache.rocketmq.auth.authorization.model.Acl;
import org.apache.rocketmq.auth.authorization.model.Policy;
import org.apache.rocketmq.auth.authorization.model.Resource;
import org.apache.rocketmq.broker.BrokerController;
import org.apache.rocketmq.broker.BrokerStartup;
import org.apache.rocketmq.common.KeyBuilder;
import org.apache.rocketmq.common.TopicConfig;
import org.apache.rocketmq.common.action.Action;
import org.apache.rocketmq.namesrv.NamesrvStartup;
import org.apache.rocketmq.proxy.ProxyStartup;
import org.apache.rocketmq.remoting.protocol.subscription.SubscriptionGroupConfig;

/**
 * Runs a name server, two brokers and a proxy in one JVM. mqadmin would start another JVM for each command, so the port in
 * the first argument takes one line for each connection, and answers with a number:
 * "topic NAME NORMAL|FIFO|DELAY", "group NAME NORMAL|FIFO", "rewind TOPIC GROUP" or "backlog TOPIC GROUP".
 */
public final class Launcher {
    private static final List<BrokerController> brokers = new ArrayList<>();

    public static void main(String[] arguments) {
        try {
            var names = NamesrvStartup.main0(new String[] {"-c", "namesrv.conf"});
            for (var file : List.of("broker-a.conf", "broker-b.conf")) {
                var broker = BrokerStartup.createBrokerController(new String[] {"-c", file});
                createUsers(broker);
                broker.start();
                brokers.add(broker);
            }
            // The proxy exits if it cannot create this topic at once, as when the brokers have not registered yet.
            var heartbeats = "DefaultHeartBeatSyncerTopic";
            while (names.getRouteInfoManager().pickupTopicRouteData(heartbeats) == null) {
                for (var broker : brokers) {
                    broker.getTopicConfigManager().updateTopicConfig(new TopicConfig(heartbeats, 1, 1));
                    broker.registerBrokerAll(true, false, true);
                }
                Thread.sleep(100);
            }
            ProxyStartup.main(new String[] {"-pc", "proxy.json"});
            serve(Integer.parseInt(arguments[0]));
        } catch (Throwable failure) {
            failure.printStackTrace();
            Runtime.getRuntime().halt(1);
        }
    }

    /** `app` has the rights that docs/messages.md lists. */
    private static void createUsers(BrokerController broker) {
        var users = broker.getAuthenticationMetadataManager();
        if (users.getUser("app").join() != null) return;
        users.createUser(User.of("admin", "admin-secret", UserType.SUPER)).join();
        users.createUser(User.of("app", "app-secret", UserType.NORMAL)).join();
        var rights = Acl.of(User.of("app"), allow(List.of("Topic:*", "Group:*"), List.of(Action.SUB)));
        rights.updatePolicy(allow(List.of("Topic:dead-letter-*"), List.of(Action.PUB, Action.SUB)));
        broker.getAuthorizationMetadataManager().createAcl(rights).join();
    }

    private static Policy allow(List<String> resources, List<Action> actions) {
        return Policy.of(Resource.of(resources), actions, null, Decision.ALLOW);
    }

    private static void serve(int port) throws IOException {
        try (var listener = new ServerSocket(port, 16, InetAddress.getLoopbackAddress())) {
            while (true) {
                try (var connection = listener.accept()) {
                    var line = new BufferedReader(new InputStreamReader(connection.getInputStream())).readLine();
                    if (line == null) continue;
                    long sum = 0;
                    for (var broker : brokers) sum += run(broker, line.split(" "));
                    connection.getOutputStream().write((sum + "\n").getBytes());
                } catch (Exception failure) {
                    failure.printStackTrace();
                }
            }
        }
    }

    private static long run(BrokerController broker, String[] words) throws Exception {
        switch (words[0]) {
            case "topic" -> {
                var topic = new TopicConfig(words[1], 1, 1);
                topic.setAttributes(new HashMap<>(Map.of("+message.type", words[2])));
                broker.getTopicConfigManager().updateTopicConfig(topic);
                broker.registerIncrementBrokerData(topic, broker.getTopicConfigManager().getDataVersion());
            }
            case "group" -> {
                var group = new SubscriptionGroupConfig();
                group.setGroupName(words[1]);
                group.setConsumeMessageOrderly(words[2].equals("FIFO"));
                broker.getSubscriptionGroupManager().updateSubscriptionGroupConfig(group);
            }
            case "rewind" -> broker.getConsumerOffsetManager().assignResetOffset(words[1], words[2], 0, 0);
            case "backlog" -> {
                var retries = KeyBuilder.buildPopRetryTopicV1(words[1], words[2]);
                return lag(broker, words[1], words[2]) + lag(broker, retries, words[2]);
            }
            default -> throw new IllegalArgumentException(words[0]);
        }
        return 0;
    }

    /** The messages that the group has not received yet. */
    private static long lag(BrokerController broker, String topic, String group) throws Exception {
        var config = broker.getTopicConfigManager().selectTopicConfig(topic);
        long sum = 0;
        for (int queue = 0; config != null && queue < config.getReadQueueNums(); queue++) {
            long received = Math.max(0, broker.getConsumerOffsetManager().queryOffset(group, topic, queue));
            sum += broker.getMessageStore().getMaxOffsetInQueue(topic, queue) - received;
        }
        return sum;
    }
}
