using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using WebEtcd.Node.Api.Grpc;
using WebEtcd.Node.Api.Rest;
using WebEtcd.Node.ClientPort;
using WebEtcd.Node.Hosting;
using WebEtcd.Node.Services;
using WebEtcd.Node.Standby;
using WebEtcd.Node.Tests.Consensus;
using WebEtcd.Node.Tests.Rest;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;
using WebEtcd.Testing.Network;

namespace WebEtcd.Node.Tests.Standby;

/// <summary>What the linearizable reads of a standby ask of its source.</summary>
public sealed class SourceReadTests
{
    [Fact]
    public async Task Concurrent_reads_share_one_call_to_the_source()
    {
        int calls = 0;
        var begun = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var answer = new TaskCompletionSource<long>();
        Task<long> AskSource()
        {
            Interlocked.Increment(ref calls);
            begun.TrySetResult();
            return answer.Task;
        }

        var time = new ManualTime();
        var barrier = new SourceReadBarrier(static () => true, AskSource, new RevisionWaits(static () => 5, time), time);
        Task first = barrier.WaitAsync(CancellationToken.None).AsTask();
        await begun.Task.Soon();
        Task[] later = [.. Enumerable.Range(0, 100).Select(_ => barrier.WaitAsync(CancellationToken.None).AsTask())];
        answer.SetResult(5);

        await Task.WhenAll([first, .. later]).Soon();
        Assert.Equal(2, calls);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_standby_serves_its_own_standby_without_its_source_but_confirms_no_read_for_it()
    {
        await using AuthNode middle = await StartStandbyAsync($"http://127.0.0.1:{LoopbackPorts.Free()}", sourceClusterId: 1);
        await using WebApplication port = await ServeAsync(middle);
        var address = new Uri(port.Urls.First());
        await using AuthNode last = await StartStandbyAsync(address.GetLeftPart(UriPartial.Authority), middle.Runtime.Identity.ClusterId);
        await using EtcdSource source = PatientOptions.For(address).OpenSource();
        var barrier = SourceReadBarrier.For(source, last.Runtime.State.Machine, new ManualTime());

        Assert.True((await source.ReadStateAsync(CancellationToken.None).Soon()).IsCopy);
        EtcdException refusal = await Assert.ThrowsAsync<EtcdException>(() => barrier.WaitAsync(CancellationToken.None).AsTask().Soon());

        Assert.Equal(StatusCode.Unavailable, refusal.Error.Code);
        Assert.Matches("does not confirm the read.*does not confirm the read", refusal.Error.Message);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_watch_over_REST_begins_without_the_source()
    {
        await using AuthNode node = await StartStandbyAsync($"http://127.0.0.1:{LoopbackPorts.Free()}", sourceClusterId: 1);
        await using WebApplication port = await ServeAsync(node);
        using HttpClient http = new(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new Uri(port.Urls.First()) };

        using HttpResponseMessage read = await http.GetAsync("/api/v1/keys/a").Soon();
        using HttpResponseMessage watch = await http.GetAsync("/api/v1/watch/a", HttpCompletionOption.ResponseHeadersRead).Soon();

        Assert.Equal((HttpStatusCode.ServiceUnavailable, HttpStatusCode.OK), (read.StatusCode, watch.StatusCode));
    }

    private static async Task<AuthNode> StartStandbyAsync(string source, ulong sourceClusterId)
    {
        AuthNode node = await AuthNode.StartAsync($"--follow={source}");
        var tables = new FollowTables { Phase = FollowTables.Types.Phase.Following, SourceClusterId = sourceClusterId };
        var change = new InternalRaftRequest { Follow = new FollowRequest { Phase = new PhaseChange { New = tables } } };
        await node.Get<Proposer>().ProposeAsNodeAsync<FollowResponse>(change, CancellationToken.None);
        return node;
    }

    private static async Task<WebApplication> ServeAsync(AuthNode node)
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.ListenOnClientPort([new IPEndPoint(IPAddress.Loopback, 0)]);
        builder.Services.AddGrpcApi().AddRestApiOf(node);
        builder.Services.AddSingleton(node.Get<ILockService>()).AddSingleton(node.Get<IElectionService>()).AddSingleton(node.Get<IFollowService>());
        WebApplication app = builder.Build();
        app.UseLagHeader();
        app.UseGrpcApi();
        app.UseUndecodedPaths();
        app.UseRestApi();
        await app.StartAsync();
        return app;
    }
}
