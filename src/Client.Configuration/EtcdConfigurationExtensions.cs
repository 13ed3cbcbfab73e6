using WebEtcd.Client;
using WebEtcd.Extensions.Configuration;

namespace Microsoft.Extensions.Configuration;

/// <summary>Adds etcd or WebEtcd as a source of configuration.</summary>
public static class EtcdConfigurationExtensions
{
    /// <summary>Adds the keys below a prefix, and follows their changes. The program does not start if the cluster does not answer.</summary>
    /// <param name="builder">The configuration.</param>
    /// <param name="endpoints">The addresses of members, separated by commas.</param>
    /// <param name="prefix">The prefix of the keys. With <c>config/shop/</c>, the key <c>config/shop/Database/Host</c> becomes <c>Database:Host</c>.</param>
    public static IConfigurationBuilder AddWebEtcd(this IConfigurationBuilder builder, string endpoints, string prefix)
        => builder.AddWebEtcd(source => (source.Client, source.Prefix) = (new EtcdClientOptions { Endpoints = endpoints }, prefix));

    /// <summary>Adds a JSON file that is stored in one key, with the same settings as <c>AddJsonFile</c>, and follows its changes.</summary>
    /// <param name="builder">The configuration.</param>
    /// <param name="endpoints">The addresses of members, separated by commas.</param>
    /// <param name="key">The key, such as <c>config/shop.json</c>. The program does not start if it is missing or not valid.</param>
    public static IConfigurationBuilder AddWebEtcdJson(this IConfigurationBuilder builder, string endpoints, string key)
        => builder.AddWebEtcd(source => (source.Client.Endpoints, source.JsonKey) = (endpoints, key));

    /// <summary>Adds the keys below a prefix, or a JSON file in one key, and follows their changes.</summary>
    /// <param name="builder">The configuration.</param>
    /// <param name="configure">Sets the prefix and other options.</param>
    public static IConfigurationBuilder AddWebEtcd(this IConfigurationBuilder builder, Action<EtcdConfigurationSource> configure)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(configure);
        EtcdConfigurationSource source = new();
        configure(source);
        return builder.Add(source);
    }
}
