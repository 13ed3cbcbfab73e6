using System.Reflection;

namespace WebEtcd.Node.Options;

/// <summary>The versions that this node reports.</summary>
internal static class ApiVersion
{
    /// <summary>Clients check it for features. With <c>RejectOldCluster</c>, the Go client 3.7 demands at least 3.6.</summary>
    public const string EtcdServer = "3.6.17";

    /// <summary>It is replicated and stored in backups, which etcd 3.5 must restore. An etcd also has a lower one during its upgrade.</summary>
    public const string EtcdCluster = "3.5.0";

    /// <summary>Shown before the cluster has agreed on a version, as in etcd.</summary>
    public const string NotDecided = "not_decided";

    /// <summary>The response header that carries <see cref="WebEtcd"/>.</summary>
    public const string Header = "WebEtcd-Version";

    /// <summary>The output of <c>--version</c>. Scripts search for etcd's line and read its number.</summary>
    public static string Text => $"etcd Version: {EtcdServer}\nWebEtcd Version: {WebEtcd}\n.NET Version: {Environment.Version}";

    /// <summary>The release of this program.</summary>
    public static readonly string WebEtcd =
        typeof(ApiVersion).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion.Split('+')[0] ?? "0.0.0";
}
