import java.io.File;
import java.io.Writer;
import java.nio.file.Files;
import java.util.Map;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.permission.FsPermission;
import org.apache.hadoop.hdfs.HdfsConfiguration;
import org.apache.hadoop.hdfs.server.datanode.DataNode;
import org.apache.hadoop.hdfs.server.namenode.NameNode;
import org.apache.hadoop.metrics2.lib.DefaultMetricsSystem;
import org.apache.hadoop.security.UserGroupInformation;
import org.apache.kerby.kerberos.kerb.server.SimpleKdcServer;

/**
 * Runs a KDC, and an HDFS that requires Kerberos. It writes the files for clients to the working directory, and uploads a
 * program to /user/etl, which only the user etl can access.
 *
 * <p>usage: SecureHdfs IP PROGRAM
 */
public final class SecureHdfs {
  private static final String SERVICE = "hdfs/hdfs@EXAMPLE.COM";

  public static void main(String[] args) {
    try {
      File state = Files.createTempDirectory("hdfs").toFile();
      File keytab = startKdc(args[0], state);
      FileSystem files = startHdfs(args[0], state, keytab);
      Path home = new Path("/user/etl");
      files.mkdirs(home);
      files.setPermission(home, new FsPermission("700"));
      files.setOwner(home, "etl", "etl");
      files.copyFromLocalFile(new Path(args[1]), home);
      System.out.println("HDFS is ready");
    } catch (Throwable failure) {
      failure.printStackTrace();
      System.exit(1); // The servers' threads would keep the JVM running.
    }
  }

  /** Starts the KDC, and returns the keytab of HDFS. */
  private static File startKdc(String ip, File state) throws Exception {
    SimpleKdcServer kdc = new SimpleKdcServer();
    kdc.setWorkDir(new File("").getAbsoluteFile());
    kdc.setKdcRealm("EXAMPLE.COM");
    kdc.setKdcHost(ip);
    kdc.setKdcTcpPort(8088);
    kdc.setAllowUdp(false);
    kdc.init();
    kdc.start();
    Files.writeString(new File("krb5.conf").toPath(), """
        [libdefaults]
        default_realm = EXAMPLE.COM
        udp_preference_limit = 1
        [realms]
        EXAMPLE.COM = {
          kdc = %s:8088
        }
        """.formatted(ip));
    File keytab = new File(state, "hdfs.keytab");
    kdc.createPrincipals(SERVICE, "etl@EXAMPLE.COM");
    kdc.exportPrincipal(SERVICE, keytab);
    kdc.exportPrincipal("etl@EXAMPLE.COM", new File("etl.keytab").getAbsoluteFile());
    return keytab;
  }

  /** Starts the servers directly, because MiniDFSCluster advertises only loopback addresses. */
  private static FileSystem startHdfs(String ip, File state, File keytab) throws Exception {
    Configuration conf = new HdfsConfiguration();
    publish(conf, "core-site.xml", Map.of("fs.defaultFS", "hdfs://" + ip + ":8020", "hadoop.security.authentication", "kerberos"));
    publish(conf, "hdfs-site.xml",
        Map.of("dfs.namenode.kerberos.principal", SERVICE, "dfs.data.transfer.protection", "authentication", "dfs.replication", "1"));
    conf.set("hadoop.tmp.dir", state.getPath());
    conf.set("dfs.namenode.keytab.file", keytab.getPath());
    conf.set("dfs.datanode.keytab.file", keytab.getPath());
    conf.set("dfs.datanode.kerberos.principal", SERVICE);
    conf.set("dfs.datanode.hostname", ip);
    for (String address : new String[] {"namenode.http-address", "datanode.address", "datanode.ipc.address", "datanode.http.address"}) {
      conf.set("dfs." + address, ip + ":0");
    }
    conf.setBoolean("dfs.block.access.token.enable", true);
    conf.setBoolean("ignore.secure.ports.for.testing", true); // The web UIs have no certificates.
    UserGroupInformation.setConfiguration(conf);
    DefaultMetricsSystem.setMiniClusterMode(true);
    NameNode.format(conf);
    NameNode nameNode = new NameNode(conf);
    DataNode.createDataNode(null, conf);
    while (nameNode.getNamesystem().getCapacityRemaining() == 0) {
      Thread.sleep(50); // HDFS has no notification for a DataNode's first heartbeat.
    }
    return FileSystem.get(conf);
  }

  /** Adds settings to conf, and writes them to a file for clients. */
  private static void publish(Configuration conf, String name, Map<String, String> settings) throws Exception {
    Configuration site = new Configuration(false);
    settings.forEach(site::set);
    settings.forEach(conf::set);
    try (Writer file = Files.newBufferedWriter(new File(name).toPath())) {
      site.writeXml(file);
    }
  }
}
