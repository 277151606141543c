// Asks a server of JMX by Java's own client, and prints what comes of it, a line for each answer.
//
// usage: JmxProbe dump PORT | calls PORT | jconsole PORT | login PORT [USER PASSWORD]…

import java.lang.management.ManagementFactory;
import java.lang.management.MemoryMXBean;
import java.util.Map;
import java.util.concurrent.Callable;
import javax.management.*;
import javax.management.remote.*;

public class JmxProbe {
  public static void main(String[] args) throws Exception {
    var url = new JMXServiceURL("service:jmx:rmi:///jndi/rmi://127.0.0.1:" + args[1] + "/jmxrmi");
    switch (args[0]) {
      case "dump" -> dump(JMXConnectorFactory.connect(url).getMBeanServerConnection());
      case "calls" -> calls(JMXConnectorFactory.connect(url));
      case "jconsole" -> jconsole(Integer.parseInt(args[1]));
      default -> logIn(url, args);
    }
    System.exit(0);
  }

  /** Name, attribute, class and value, by tabs. */
  static void dump(MBeanServerConnection server) throws Exception {
    for (var name : server.queryNames(null, null)) {
      var names = java.util.Arrays.stream(server.getMBeanInfo(name).getAttributes()).map(MBeanAttributeInfo::getName);
      for (var attribute : server.getAttributes(name, names.toArray(String[]::new)).asList()) {
        var value = attribute.getValue();
        if (value == null) continue;
        var text = value.toString().replaceAll("\\s", " ");
        System.out.println(String.join("\t", name.toString(), attribute.getName(), value.getClass().getSimpleName(), text));
      }
    }
  }

  static void calls(JMXConnector connector) throws Exception {
    var server = connector.getMBeanServerConnection();
    var in = new ObjectName("kafka.server:topic=orders,name=MessagesInPerSec,type=BrokerTopicMetrics");
    server.addNotificationListener(MBeanServerDelegate.DELEGATE_NAME, (news, own) -> {}, null, null);
    tell("count", () -> server.getAttribute(in, "Count"));
    tell("unit", () -> server.getAttribute(in, "RateUnit"));
    tell("registered", () -> server.isRegistered(in));
    tell("operations", () -> server.getMBeanInfo(in).getOperations().length);
    tell("pattern", () -> server.queryMBeans(new ObjectName("kafka.l?g:name=Size,topic=ord*,*"), null).size());
    tell("heap", () -> ManagementFactory.newPlatformMXBeanProxy(server, "java.lang:type=Memory", MemoryMXBean.class)
        .getHeapMemoryUsage().getUsed() > 0);
    tell("no bean", () -> server.getAttribute(new ObjectName("a:b=c"), "Count"));
    tell("no attribute", () -> server.getAttribute(in, "Colour"));
    tell("invoke", () -> server.invoke(in, "clear", new Object[] {1}, new String[] {"int"}));
    tell("set", () -> server.setAttributes(in, new AttributeList()));
    tell("create", () -> server.createMBean("a.B", in, in));
    tell("afterwards", () -> server.getMBeanCount() > 100);
    connector.close();
  }

  /** By the class that jconsole itself connects with. */
  static void jconsole(int port) throws Exception {
    var proxy = Class.forName("sun.tools.jconsole.ProxyClient");
    var client = proxy.getMethod("getProxyClient", String.class, int.class, String.class, String.class)
        .invoke(null, "127.0.0.1", port, null, null);
    var connect = proxy.getDeclaredMethod("connect", boolean.class);
    connect.setAccessible(true);
    connect.invoke(client, false);
    tell("state", () -> proxy.getMethod("getConnectionState").invoke(client));
    tell("beans", () -> !((Map<?, ?>) proxy.getMethod("getMBeans", String.class).invoke(client, "kafka.log")).isEmpty());
  }

  static void logIn(JMXServiceURL url, String[] args) {
    tell("nobody", () -> JMXConnectorFactory.connect(url));
    for (int at = 2; at < args.length; at += 2) {
      var given = Map.of(JMXConnector.CREDENTIALS, new String[] {args[at], args[at + 1]});
      tell(args[at + 1], () -> JMXConnectorFactory.connect(url, given).getMBeanServerConnection().getMBeanCount() > 0);
    }
  }

  static void tell(String what, Callable<Object> ask) {
    try {
      System.out.println(what + ": " + ask.call());
    } catch (Exception thrown) {
      System.out.println(what + ": " + thrown.getClass().getSimpleName());
    }
  }
}
