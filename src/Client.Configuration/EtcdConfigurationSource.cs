using Microsoft.Extensions.Configuration;
using WebEtcd.Client;

namespace WebEtcd.Extensions.Configuration;

/// <summary>The keys below a prefix as configuration. With the prefix <c>config/shop/</c>, the key <c>config/shop/Database/Host</c> becomes <c>Database:Host</c>.</summary>
public sealed class EtcdConfigurationSource : IConfigurationSource
{
    /// <summary>
    /// The options of the client. Warnings, for example about stale settings, go to its <see cref="EtcdClientOptions.LoggerFactory"/>,
    /// or to standard error if there is no factory.
    /// </summary>
    public EtcdClientOptions Client { get; set; } = new();

    /// <summary>The prefix of the keys. A missing slash at its end is added.</summary>
    public string Prefix { get; set; } = "";

    /// <summary>
    /// A key that contains a whole file such as <c>appsettings.json</c>. Set it instead of <see cref="Prefix"/>. The key must exist and be valid
    /// at the start, unless the source is <see cref="Optional"/>.
    /// </summary>
    public string? JsonKey { get; set; }

    /// <summary>
    /// True to start without the cluster if it does not answer within <see cref="StartTimeout"/>. The values are then loaded as soon as the cluster answers. If false, the
    /// program does not start.
    /// </summary>
    public bool Optional { get; set; }

    /// <summary>The time that the start of the program waits for the first values.</summary>
    public TimeSpan StartTimeout { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// True to turn values that are JSON objects or arrays into sections, like those of a JSON file. An empty array is read as null.
    /// Other values are not changed.
    /// </summary>
    public bool ExpandJson { get; set; }

    /// <summary>How often the settings are compared with the cluster, to confirm that they are current. Changes do not wait for that.</summary>
    public TimeSpan CheckInterval { get; set; } = TimeSpan.FromSeconds(15);

    /// <inheritdoc/>
    public IConfigurationProvider Build(IConfigurationBuilder builder) => new EtcdConfigurationProvider(this);
}
