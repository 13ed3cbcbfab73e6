using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using WebEtcd.Extensions.Configuration;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Adds a health check of the configuration from etcd or WebEtcd.</summary>
public static class EtcdConfigurationHealthExtensions
{
    /// <summary>Adds a health check, which fails while the configuration is stale, was never loaded, or has a value that no longer parses.</summary>
    /// <param name="builder">The health checks.</param>
    /// <param name="maxAge">
    /// How long ago the settings may last have been confirmed as current; four times <see cref="EtcdConfigurationSource.CheckInterval"/> by default.
    /// </param>
    /// <param name="name">The name of the check.</param>
    /// <param name="failureStatus">The status of a failure. It is degraded by default, because the program still has its last settings.</param>
    /// <param name="tags">Tags by which checks can be selected.</param>
    public static IHealthChecksBuilder AddWebEtcdConfiguration(
        this IHealthChecksBuilder builder,
        TimeSpan? maxAge = null,
        string name = "webetcd-configuration",
        HealthStatus failureStatus = HealthStatus.Degraded,
        IEnumerable<string>? tags = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(maxAge ?? TimeSpan.MaxValue, TimeSpan.Zero, nameof(maxAge));
        return builder.Add(new HealthCheckRegistration(
            name, services => new ConfigurationHealthCheck(services.GetRequiredService<IConfiguration>(), maxAge), failureStatus, tags));
    }
}
