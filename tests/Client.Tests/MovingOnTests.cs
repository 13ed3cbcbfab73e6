using WebEtcd.Client.Tests.Fakes;
using WebEtcd.Shared.Protos;
using WebEtcd.Testing;

namespace WebEtcd.Client.Tests;

/// <summary>When the client leaves a member that keeps its connection alive.</summary>
public sealed class MovingOnTests : IAsyncLifetime
{
    private ScriptedMember _first = null!;
    private ScriptedMember _other = null!;

    public async ValueTask InitializeAsync()
    {
        _first = await ScriptedMember.StartAsync();
        _other = await ScriptedMember.StartAsync();
        _other.Answer("Authenticate", new AuthenticateResponse { Token = "t" });
        _other.Answer("MemberList", new MemberListResponse());
        _other.Answer("Range", new RangeResponse { Count = 2 });
        _other.Answer("Put", new PutResponse { Header = ScriptedMember.At(2) });
    }

    public async ValueTask DisposeAsync()
    {
        await _first.DisposeAsync();
        await _other.DisposeAsync();
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(null)]
    [InlineData("al")]
    public async Task A_read_and_its_sign_in_move_on(string? user)
    {
        await using EtcdClient etcd = Connect(user);
        Assert.Equal(2, await etcd.CountAsync(EtcdRange.All));
    }

    [Fact]
    public async Task Calls_that_are_canceled_early_move_the_client_too()
    {
        await using EtcdClient etcd = Connect();
        using CancellationTokenSource end = new();
        Task call = etcd.CountAsync(EtcdRange.All, end.Token);
        await end.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call);
        await Patience.UntilAsync(() => etcd.Endpoint == new Uri(_other.Address));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_quiet_watch_moves_on()
    {
        _first.AnswerWatch(1);
        _other.AnswerWatch(2, new KeyValue { ModRevision = 2 });
        await using EtcdClient etcd = Connect();
        Assert.Equal(2, (await etcd.WatchAsync(EtcdRange.All, new EtcdWatchOptions { FromRevision = 2 }).FirstAsync().AsTask().Soon()).Revision);
    }

    [Fact]
    public async Task A_status_without_a_leader_moves_the_client()
    {
        _first.Answer("Status", new StatusResponse { Header = ScriptedMember.At(1) });
        _other.Answer("Status", new StatusResponse { Header = ScriptedMember.At(1), Leader = 1 });
        await using EtcdClient etcd = Connect();
        await etcd.GetStatusAsync();
        await Patience.UntilAsync(() => etcd.Endpoint == new Uri(_other.Address));
    }

    [Fact]
    public async Task A_first_write_is_not_sent_to_a_member_that_does_not_serve()
    {
        await using EtcdClient etcd = Connect();
        Assert.Equal(2, await etcd.PutAsync("a", "1"));
        Assert.Equal(0, _first.CountOf("Put"));
    }

    [Fact]
    public async Task A_sent_write_stays_while_the_client_moves_on()
    {
        await using EtcdClient etcd = Connect();
        _other.Hang("MemberList");
        _first.Answer("MemberList", new MemberListResponse());
        _first.Answer("Put", new PutResponse { Header = ScriptedMember.At(1) }, after: () =>
        {
            _first.Hang("MemberList");
            _other.Answer("MemberList", new MemberListResponse());
            return Patience.UntilAsync(() => etcd.Endpoint == new Uri(_other.Address));
        });

        Assert.Equal(1, await etcd.PutAsync("a", "1"));
        Assert.Equal((1, 0), (_first.CountOf("Put"), _other.CountOf("Put")));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_slow_read_at_a_member_that_serves_is_not_repeated()
    {
        _other.Hang("MemberList");
        _first.Answer("MemberList", new MemberListResponse());
        _first.Answer("Range", new RangeResponse { Count = 1 }, after: () => Patience.UntilAsync(() => _first.CountOf("MemberList") >= 3));
        await using EtcdClient etcd = Connect();
        Assert.Equal(1, await etcd.CountAsync(EtcdRange.All));
        Assert.Equal((1, 0), (_first.CountOf("Range"), _other.CountOf("Range")));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task Refusals_do_not_lead_back_to_a_silent_member()
    {
        await using ScriptedMember third = await ScriptedMember.StartAsync();
        third.Answer("MemberList", new MemberListResponse());
        third.Refuse("Range", Grpc.Core.StatusCode.Unavailable, "etcdserver: leader changed");
        _other.Refuse("Range", Grpc.Core.StatusCode.Unavailable, "etcdserver: leader changed");
        await using EtcdClient etcd = Connect(more: $",{third.Address}");

        Task<long> read = etcd.CountAsync(EtcdRange.All);
        await Patience.UntilAsync(() => third.CountOf("Range") >= 3);
        _other.Answer("Range", new RangeResponse { Count = 2 });

        Assert.Equal(2, await read);
        Assert.InRange(_first.CountOf("Range"), 0, 1);
    }

    private EtcdClient Connect(string? user = null, string more = "")
    {
        while (true)
        {
            EtcdClient etcd = new(new EtcdClientOptions { Endpoints = $"{_first.Address},{_other.Address}{more}", User = user, CallTimeout = Patience.Long });
            if (etcd.Endpoint == new Uri(_first.Address))
            {
                return etcd;
            }

            etcd.Dispose();
        }
    }
}
