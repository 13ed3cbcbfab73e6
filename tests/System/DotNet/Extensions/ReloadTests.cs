using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.Primitives;
using WebEtcd.Client;
using WebEtcd.Extensions.Configuration;
using WebEtcd.SystemTests.DotNet.Servers;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.DotNet.Extensions;

/// <summary>Changes of the configuration while a program runs.</summary>
public sealed class ReloadTests(SharedServers servers)
{
    private readonly string _own = $"reload/{Guid.NewGuid():N}";

    [Fact]
    public async Task Values_that_come_late_are_a_change()
    {
        using TestDirectory directory = new();
        ServerNode first = await ServerNode.StartAsync(ServerProgram.Target(), directory["data"]);
        ServerPorts ports = first.Ports;
        await using EtcdClient etcd = new(ports.ClientUrl);
        await etcd.PutAsync(_own + "/Late", "but there");
        await first.TerminateAsync();

        EtcdConfigurationSource source = new() { Prefix = _own, Optional = true, StartTimeout = TimeSpan.FromMilliseconds(100), Client = new EtcdClientOptions { Endpoints = ports.ClientUrl } };
        IConfigurationRoot configuration = new ConfigurationBuilder().Add(source).Build();
        using var owned = (IDisposable)configuration;
        Assert.Null(configuration["Late"]);
        TaskCompletionSource<string?> changed = new();
        using IDisposable listener = ChangeToken.OnChange(configuration.GetReloadToken, () => changed.TrySetResult(configuration["Late"]));
        await using var again = ServerNode.Launch(ServerProgram.Target(), directory["data"], ports);
        Assert.Equal("but there", await changed.Task.WaitAsync(Eventually.Deadline));
    }

    [Fact]
    public async Task An_unusable_value_is_reported_without_its_text()
    {
        await using EtcdClient etcd = await servers.ConnectAsync("webetcd");
        await etcd.PutAsync(_own + "/MaxItems", "5");
        IConfigurationRoot configuration = new ConfigurationBuilder().AddWebEtcd(await servers.EndpointAsync("webetcd"), _own).Build();
        using var owned = (IDisposable)configuration;
        await using ServiceProvider provider = new ServiceCollection().Configure<Limits>(configuration).BuildServiceProvider();
        IOptionsMonitor<Limits> limits = provider.GetRequiredService<IOptionsMonitor<Limits>>();
        Assert.Equal(5, limits.CurrentValue.MaxItems);

        TextWriter before = Console.Error;
        using StringWriter errors = new();
        Console.SetError(TextWriter.Synchronized(errors));
        try
        {
            await etcd.PutAsync(_own + "/MaxItems", "notanumber");
            await Eventually.TrueAsync("the error", () => Task.FromResult(TextOf(errors).Contains("MaxItems", StringComparison.Ordinal)));
        }
        finally
        {
            Console.SetError(before);
        }

        Assert.DoesNotContain("notanumber", errors.ToString(), StringComparison.Ordinal);

        // The options learn of a value after the configuration has it.
        TaskCompletionSource changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
        using IDisposable? listener = limits.OnChange((_, _) => changed.TrySetResult());
        await etcd.PutAsync(_own + "/MaxItems", "6");
        await changed.Task.WaitAsync(Eventually.Deadline);
        Assert.Equal("6", configuration["MaxItems"]);
        Assert.Equal(6, limits.CurrentValue.MaxItems);
    }

    /// <summary>Reads what was written to the console's error writer, which locks itself while it writes.</summary>
    private static string TextOf(StringWriter errors)
    {
        lock (Console.Error)
        {
            return errors.ToString();
        }
    }

    private sealed class Limits
    {
        public int MaxItems { get; set; }
    }
}
