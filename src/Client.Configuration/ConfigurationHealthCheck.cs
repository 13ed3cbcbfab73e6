using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace WebEtcd.Extensions.Configuration;

/// <summary>Reports "healthy" while all sources were recently confirmed as current, and their values parse. It does not call the cluster.</summary>
internal sealed class ConfigurationHealthCheck(IConfiguration configuration, TimeSpan? maxAge) : IHealthCheck
{
    private const int DefaultAgeInIntervals = 4;

    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        EtcdConfigurationProvider[] providers = [.. ProvidersOf(configuration)];
        if (providers.Length == 0)
        {
            return Task.FromResult(new HealthCheckResult(context.Registration.FailureStatus, "the program's IConfiguration has no source from AddWebEtcd"));
        }

        string[] faults = [.. providers.SelectMany(FaultsOf)];
        double? ageSeconds = providers.Max(provider => provider.Follower.Age)?.TotalSeconds;
        Dictionary<string, object> data = ageSeconds is { } seconds ? new() { ["ageSeconds"] = seconds } : [];
        return Task.FromResult(faults.Length == 0
            ? HealthCheckResult.Healthy($"the configuration was current {ageSeconds:0} s ago", data)
            : new HealthCheckResult(context.Registration.FailureStatus, string.Join("; ", faults), data: data));
    }

    private static IEnumerable<EtcdConfigurationProvider> ProvidersOf(IConfiguration configuration)
        => ((configuration as IConfigurationRoot)?.Providers ?? []).SelectMany(provider => provider switch
        {
            EtcdConfigurationProvider own => [own],
            ChainedConfigurationProvider chained => ProvidersOf(chained.Configuration),
            _ => [],
        });

    private IEnumerable<string> FaultsOf(EtcdConfigurationProvider provider)
    {
        string cause = provider.Follower.Error is { } error ? $": {error.Message}" : "";
        if (provider.Follower.Age is not { } age)
        {
            yield return $"'{provider.Name}' was never loaded{cause}";
        }
        else if (age > (maxAge ?? DefaultAgeInIntervals * provider.CheckInterval))
        {
            yield return $"'{provider.Name}' was last known to be current {age.TotalSeconds:0} s ago{cause}";
        }

        foreach (SettingsProblem problem in provider.Problems.Where(problem => problem.Level != ProblemLevel.Hint))
        {
            yield return $"in '{provider.Name}', {problem.Text}";
        }
    }
}
