using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging.Abstractions;
using WebEtcd.Node.Standby;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Standby;

/// <summary>An empty cluster finds its source fenced.</summary>
[Trait(Gate.Trait, Gate.Only)]
public sealed class FencedSourceTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Only_a_console_begins_a_copy(bool isConsole)
    {
        IFollowSource source = DispatchProxy.Create<IFollowSource, FencedSource>();
        await using AuthNode node = await AuthNode.StartAsync(
            Directory.CreateTempSubdirectory("webetcd-fenced-").FullName, ["--follow=http://127.0.0.1:1"], services => services.AddSingleton(source));
        (CopyCluster cluster, FollowProgressHolder progress) = (node.Get<CopyCluster>(), node.Get<FollowProgressHolder>());
        using BackgroundService copier = isConsole
            ? new SourceMirror(source, node.Get<ISourceBackups>(), cluster, progress, NullLogger<SourceMirror>.Instance)
            : ActivatorUtilities.CreateInstance<SourceReplicator>(node.Get<IServiceProvider>());

        await copier.StartAsync(TestContext.Current.CancellationToken);
        await Patience.UntilAsync(() => cluster.Follow is not null || progress.Current.CopyProblem is not null);
        await copier.StopAsync(TestContext.Current.CancellationToken);

        Assert.Equal(isConsole, cluster.Follow is not null);
        if (!isConsole)
        {
            string? step = StandbyRefusal.Split(progress.Current.CopyProblem!).NextStep;
            Assert.Matches("--follow to the cluster that took over.*restore its backups, and remove --follow.*disarm.*only after", step);
        }
    }
}

/// <summary>Reports its fence, and answers no other call.</summary>
public class FencedSource : DispatchProxy
{
    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => targetMethod!.Name switch
    {
        nameof(IFollowSource.ReadStateAsync) => Task.FromResult(new SourceState(7, "3.5.30", 100, IsFenced: true)),
        $"get_{nameof(IFollowSource.Name)}" => "the source",
        _ => throw new FollowSourceException("no answer"),
    };
}
