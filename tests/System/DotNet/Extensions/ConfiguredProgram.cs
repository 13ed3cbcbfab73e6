using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using WebEtcd.Extensions.Configuration;
using WebEtcd.SystemTests.Harness;
using WebEtcd.Testing;

namespace WebEtcd.SystemTests.DotNet.Extensions;

/// <summary>The configuration of a program, with its log and its health check.</summary>
internal sealed class ConfiguredProgram : IDisposable
{
    private readonly CapturedLogs _logs = new();
    private readonly ILoggerFactory _loggers;
    private readonly ServiceProvider _services;

    public ConfiguredProgram(string endpoint, EtcdConfigurationSource source)
    {
        source.Client.Endpoints = endpoint;
        source.Client.LoggerFactory = _loggers = LoggerFactory.Create(builder => builder.AddProvider(_logs));
        Settings = (ConfigurationRoot)new ConfigurationBuilder().Add(source).Build();
        ServiceCollection services = new();
        services.AddLogging().AddSingleton<IConfiguration>(new ConfigurationBuilder().AddConfiguration(Settings).Build());
        services.AddHealthChecks().AddWebEtcdConfiguration();
        _services = services.BuildServiceProvider();
    }

    public ConfigurationRoot Settings { get; }

    public string Warnings => string.Concat(_logs.Lines.Where(line => line.Level == LogLevel.Warning).Select(line => line.Text));

    public Task UntilAsync(string setting, string? value) => Patience.UntilAsync(() => Settings[setting] == value);

    /// <summary>Waits for a status of the health check, and returns its description.</summary>
    public Task<string> UntilAsync(HealthStatus status) => Eventually.GetAsync($"the status {status}", async () =>
    {
        HealthReportEntry report = (await _services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries.Values.Single();
        return report.Status == status ? report.Description : null;
    });

    public void Dispose()
    {
        _services.Dispose();
        Settings.Dispose();
        _loggers.Dispose();
        _logs.Dispose();
    }
}
