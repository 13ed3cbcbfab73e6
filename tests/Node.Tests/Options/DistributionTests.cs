using WebEtcd.Node.Options;

namespace WebEtcd.Node.Tests.Options;

/// <summary>A node starts with the configuration that common installers and images write for etcd, and warns about options without effect.</summary>
public sealed class DistributionTests
{
    private const string SameAuthorities = "--trusted-ca-file and --peer-trusted-ca-file name the same CAs: a client could use its certificate to connect as a member.";
    private static readonly Dictionary<string, string?> NoEnvironment = [];

    [Theory]
    [InlineData("--feature-gates=InitialCorruptCheck=true --watch-progress-notify-interval=5s")]
    [InlineData("--experimental-initial-corrupt-check=true --experimental-watch-progress-notify-interval=5s")]
    public void The_static_pod_of_kubeadm(string ofRelease)
    {
        NodeOptionsResult result = Parse($"""
            --advertise-client-urls=https://10.0.0.5:2379
            --cert-file=/etc/kubernetes/pki/etcd/server.crt
            --client-cert-auth=true
            --data-dir=/var/lib/etcd
            --initial-advertise-peer-urls=https://10.0.0.5:2380
            --initial-cluster=control-1=https://10.0.0.5:2380
            --key-file=/etc/kubernetes/pki/etcd/server.key
            --listen-client-urls=https://127.0.0.1:2379,https://10.0.0.5:2379
            --listen-metrics-urls=http://127.0.0.1:2381
            --listen-peer-urls=https://10.0.0.5:2380
            --name=control-1
            --peer-cert-file=/etc/kubernetes/pki/etcd/peer.crt
            --peer-client-cert-auth=true
            --peer-key-file=/etc/kubernetes/pki/etcd/peer.key
            --peer-trusted-ca-file=/etc/kubernetes/pki/etcd/ca.crt
            --snapshot-count=10000
            --trusted-ca-file=/etc/kubernetes/pki/etcd/ca.crt
            {ofRelease}
            """);
        Assert.Equal([SameAuthorities], Started(result).Warnings);
        Assert.Equal((TimeSpan.FromSeconds(5), 10_000), (result.Options!.Watch.ProgressNotifyInterval, result.Options.Storage.SnapshotCount));
    }

    [Fact]
    public void The_file_that_k3s_and_RKE2_write()
    {
        NodeOptionsResult result = ParseFile("""
            advertise-client-urls: https://10.0.0.5:2379
            client-transport-security:
              cert-file: /var/lib/rancher/k3s/server/tls/etcd/server-client.crt
              client-cert-auth: true
              key-file: /var/lib/rancher/k3s/server/tls/etcd/server-client.key
              trusted-ca-file: /var/lib/rancher/k3s/server/tls/etcd/server-ca.crt
            data-dir: /var/lib/rancher/k3s/server/db/etcd
            election-timeout: 5000
            experimental-initial-corrupt-check: true
            experimental-watch-progress-notify-interval: 5000000000
            heartbeat-interval: 500
            initial-advertise-peer-urls: https://10.0.0.5:2380
            initial-cluster: server-1-0a1b2c3d=https://10.0.0.5:2380
            initial-cluster-state: new
            listen-client-http-urls: https://127.0.0.1:2382
            listen-client-urls: https://127.0.0.1:2379,https://10.0.0.5:2379
            listen-metrics-urls: http://127.0.0.1:2381
            listen-peer-urls: https://127.0.0.1:2380,https://10.0.0.5:2380
            log-outputs:
            - stderr
            logger: zap
            name: server-1-0a1b2c3d
            peer-transport-security:
              cert-file: /var/lib/rancher/k3s/server/tls/etcd/peer-server-client.crt
              client-cert-auth: true
              key-file: /var/lib/rancher/k3s/server/tls/etcd/peer-server-client.key
              trusted-ca-file: /var/lib/rancher/k3s/server/tls/etcd/peer-ca.crt
            snapshot-count: 10000
            socket-options:
              reuse-address: true
              reuse-port: true
            """);
        Assert.Contains("socket-options: Socket options cannot be set", Assert.Single(Started(result).Warnings), StringComparison.Ordinal);
        Assert.Equal(TimeSpan.FromSeconds(5), result.Options!.Watch.ProgressNotifyInterval);
        Assert.Contains(new Uri("https://127.0.0.1:2382"), result.Options.Member.ListenClientUrls);
        Assert.True(result.Options.ClientTls.ClientCertAuth && result.Options.PeerTls.ClientCertAuth);
    }

    [Fact]
    public void The_environment_file_of_kubespray()
    {
        NodeOptionsResult result = ParseEnvironment("""
            ETCD_DATA_DIR=/var/lib/etcd
            ETCD_ADVERTISE_CLIENT_URLS=https://10.0.0.5:2379
            ETCD_INITIAL_ADVERTISE_PEER_URLS=https://10.0.0.5:2380
            ETCD_INITIAL_CLUSTER_STATE=new
            ETCD_METRICS=basic
            ETCD_LISTEN_CLIENT_URLS=https://10.0.0.5:2379,https://127.0.0.1:2379
            ETCD_ELECTION_TIMEOUT=5000
            ETCD_HEARTBEAT_INTERVAL=250
            ETCD_INITIAL_CLUSTER_TOKEN=k8s_etcd
            ETCD_LISTEN_PEER_URLS=https://10.0.0.5:2380
            ETCD_NAME=etcd1
            ETCD_PROXY=off
            ETCD_INITIAL_CLUSTER=etcd1=https://10.0.0.5:2380
            ETCD_AUTO_COMPACTION_RETENTION=8
            ETCD_TRUSTED_CA_FILE=/etc/ssl/etcd/ssl/ca.pem
            ETCD_CERT_FILE=/etc/ssl/etcd/ssl/member-node1.pem
            ETCD_KEY_FILE=/etc/ssl/etcd/ssl/member-node1-key.pem
            ETCD_CLIENT_CERT_AUTH=true
            ETCD_PEER_TRUSTED_CA_FILE=/etc/ssl/etcd/ssl/ca.pem
            ETCD_PEER_CERT_FILE=/etc/ssl/etcd/ssl/member-node1.pem
            ETCD_PEER_KEY_FILE=/etc/ssl/etcd/ssl/member-node1-key.pem
            ETCD_PEER_CLIENT_CERT_AUTH=True
            ETCD_EXPERIMENTAL_INITIAL_CORRUPT_CHECK=True
            ETCD_ENABLE_V2=true
            """);
        Assert.Equal(["ETCD_ENABLE_V2: There is no v2 API, so it has no effect.", SameAuthorities], Started(result).Warnings);
        Assert.Equal(TimeSpan.FromHours(8), result.Options!.Compaction.RetentionPeriod);
    }

    [Fact]
    public void The_arguments_of_Talos()
    {
        NodeOptionsResult result = Parse("""
            --advertise-client-urls=https://[fd00::5]:2379
            --cert-file=/system/secrets/etcd/server.crt
            --client-cert-auth=true
            --data-dir=/var/lib/etcd
            --experimental-compact-hash-check-enabled=true
            --experimental-initial-corrupt-check=true
            --experimental-watch-progress-notify-interval=5s
            --initial-advertise-peer-urls=https://[fd00::5]:2380
            --initial-cluster=talos-1=https://[fd00::5]:2380
            --initial-cluster-state=new
            --key-file=/system/secrets/etcd/server.key
            --listen-client-urls=https://[::]:2379
            --listen-peer-urls=https://[::]:2380
            --name=talos-1
            --peer-cert-file=/system/secrets/etcd/peer.crt
            --peer-client-cert-auth=true
            --peer-key-file=/system/secrets/etcd/peer.key
            --peer-trusted-ca-file=/system/secrets/etcd/ca.crt
            --trusted-ca-file=/system/secrets/etcd/ca.crt
            """);
        Assert.Equal([SameAuthorities], Started(result).Warnings);
    }

    /// <summary>These containers open ports without TLS, which --allow-insecure-listen must allow. Nothing else keeps them from starting.</summary>
    [Theory]
    [InlineData("""
        ALLOW_NONE_AUTHENTICATION=yes
        ETCD_DATA_DIR=/bitnami/etcd/data
        ETCD_NAME=etcd1
        ETCD_LISTEN_CLIENT_URLS=http://0.0.0.0:2379
        ETCD_ADVERTISE_CLIENT_URLS=http://etcd1:2379
        ETCD_LISTEN_PEER_URLS=http://0.0.0.0:2380
        ETCD_INITIAL_ADVERTISE_PEER_URLS=http://etcd1:2380
        ETCD_INITIAL_CLUSTER=etcd1=http://etcd1:2380
        ETCD_INITIAL_CLUSTER_STATE=new
        ETCD_INITIAL_CLUSTER_TOKEN=etcd-cluster
        ETCD_LOG_LEVEL=info
        """, "")]
    [InlineData("", """
        --name s1
        --data-dir /etcd-data
        --listen-client-urls http://0.0.0.0:2379
        --advertise-client-urls http://0.0.0.0:2379
        --listen-peer-urls http://0.0.0.0:2380
        --initial-advertise-peer-urls http://0.0.0.0:2380
        --initial-cluster s1=http://0.0.0.0:2380
        --initial-cluster-token tkn
        --initial-cluster-state new
        --log-level info
        --logger zap
        --log-outputs stderr
        """)]
    public void Containers_without_TLS_need_allow_insecure_listen(string environment, string flags)
    {
        string[] args = Words(flags);
        Dictionary<string, string?> variables = Variables(environment);
        Assert.All(NodeOptionsParser.Parse(args, variables).Errors, error => Assert.Contains("give --allow-insecure-listen to accept that", error, StringComparison.Ordinal));
        variables["ETCD_ALLOW_INSECURE_LISTEN"] = "true";
        Assert.Empty(Started(NodeOptionsParser.Parse(args, variables)).Warnings);
    }

    private static NodeOptionsResult Started(NodeOptionsResult result)
    {
        Assert.Empty(result.Errors);
        Assert.NotNull(result.Options);
        return result;
    }

    private static NodeOptionsResult Parse(string flags) => NodeOptionsParser.Parse(Words(flags), NoEnvironment);

    private static NodeOptionsResult ParseFile(string text) => NodeOptionsParser.Parse(["--config-file=f"], NoEnvironment, null, _ => text);

    private static NodeOptionsResult ParseEnvironment(string lines) => NodeOptionsParser.Parse([], Variables(lines));

    private static string[] Words(string flags) => flags.Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries);

    private static Dictionary<string, string?> Variables(string lines) =>
        lines.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => line.Split('=', 2)).ToDictionary(parts => parts[0], string? (parts) => parts[1]);
}
