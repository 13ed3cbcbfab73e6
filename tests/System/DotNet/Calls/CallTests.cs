using WebEtcd.Client;
using WebEtcd.SystemTests.DotNet.Servers;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.DotNet.Calls;

/// <summary>Retries and errors of the client when a connection fails.</summary>
public sealed class CallTests(SharedServers servers)
{
    private readonly string _own = $"calls/{Guid.NewGuid():N}/";

    public static TheoryData<string> Kinds => SharedServers.Kinds;

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_write_whose_response_is_lost_is_sent_once_and_reported_as_uncertain(string kind)
    {
        using AnswerThief thief = new(await servers.EndpointAsync(kind));
        await using EtcdClient etcd = new(thief.Address);
        await etcd.PutAsync(_own + "a", "1");

        thief.StealNext();
        Assert.Equal("1", await etcd.GetTextAsync(_own + "a"));

        thief.StealNext();
        EtcdException lost = await Assert.ThrowsAsync<EtcdException>(() => etcd.PutAsync(_own + "a", "2"));
        Assert.Equal((EtcdErrorKind.Unavailable, true, true), (lost.Kind, lost.IsTransient, lost.MayHaveHappened));
        Assert.Contains("may have happened", lost.Message, StringComparison.Ordinal);
        Assert.Equal(("2", 2L), await etcd.GetAsync(_own + "a") is { } entry ? (entry.Value.ToString(), entry.Version) : default);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_lease_whose_answer_is_lost_is_granted_once(string kind)
    {
        using AnswerThief thief = new(await servers.EndpointAsync(kind));
        await using EtcdClient etcd = new(thief.Address);
        await etcd.PutAsync(_own + "a", "1");
        thief.StealNext();
        await using EtcdLease lease = await etcd.GrantLeaseAsync(TimeSpan.FromSeconds(60));
        await etcd.PutAsync(_own + "a", "1", lease);
        Assert.Equal(lease.Id, (await etcd.GetAsync(_own + "a"))!.LeaseId);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_proclamation_whose_answer_is_lost_is_written_once(string kind)
    {
        using AnswerThief thief = new(await servers.EndpointAsync(kind));
        await using EtcdClient etcd = new(thief.Address);
        EtcdLease lease = new(1, TimeSpan.FromHours(1));
        // Made by hand, so that no watch or renewal loses its answer instead.
        EtcdLeadership leadership = new(etcd, _own + "e", lease, await etcd.PutAsync(_own + "e/1", "a"));
        thief.StealNext();
        await leadership.ProclaimAsync("b");
        Assert.Equal(2, (await etcd.GetAsync(leadership.Key))!.Version);

        await etcd.PutAsync(leadership.Key, "by another program");
        await leadership.ProclaimAsync("c");
        Assert.Equal("c", await etcd.GetTextAsync(leadership.Key));
    }

    [Fact]
    public async Task Dead_members_are_skipped()
    {
        string alive = await servers.EndpointAsync("webetcd");
        for (int i = 0; i < 4; i++)
        {
            await using EtcdClient etcd = new($"http://127.0.0.1:{ServerPorts.Free().Client}, {alive}");
            await etcd.PutAsync(_own + "a", $"{i}");
            Assert.Equal(new Uri(alive), etcd.Endpoint);
        }
    }

    [Fact]
    public async Task A_write_that_was_never_sent_goes_to_the_next_member()
    {
        using SilentListener silent = new();
        string alive = await servers.EndpointAsync("webetcd");
        bool hasBegunThere = false;
        while (!hasBegunThere)
        {
            await using EtcdClient etcd = new($"{silent.Address}, {alive}");
            hasBegunThere = etcd.Endpoint == new Uri(silent.Address);
            await etcd.PutAsync(_own + "a", "1");
            Assert.Equal(new Uri(alive), etcd.Endpoint);
        }

        await using EtcdClient alone = new(new EtcdClientOptions { Endpoints = silent.Address, CallTimeout = TimeSpan.FromMilliseconds(300) });
        EtcdException never = await Assert.ThrowsAsync<EtcdException>(() => alone.PutAsync(_own + "a", "2"));
        Assert.Equal((EtcdErrorKind.Timeout, false), (never.Kind, never.MayHaveHappened));
        Assert.DoesNotContain("may have happened", never.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_missing_server_is_an_error_with_the_cause()
    {
        string nowhere = $"127.0.0.1:{ServerPorts.Free().Client}";

        // A process compiles much for its first refused call, which could take longer than the time limit below.
        await using EtcdClient first = new(nowhere);
        await Assert.ThrowsAsync<EtcdException>(() => first.Maintenance.GetStatusAsync(nowhere));

        await using EtcdClient etcd = new(new EtcdClientOptions { Endpoints = nowhere, CallTimeout = TimeSpan.FromMilliseconds(500) });
        EtcdException error = await Assert.ThrowsAsync<EtcdException>(() => etcd.PutAsync("a", "1"));
        Assert.Equal((EtcdErrorKind.Unavailable, false), (error.Kind, error.MayHaveHappened));
        Assert.Contains("Connection refused", error.Message, StringComparison.Ordinal);
        Assert.Contains(etcd.Endpoint.Authority, error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("localhost", "http://localhost:2379/")]
    [InlineData("localhost:1234", "http://localhost:1234/")]
    [InlineData(" http://localhost:80 ", "http://localhost/")]
    [InlineData("localhost:80", "http://localhost/")]
    [InlineData("[::1]:80/", "http://[::1]/")]
    [InlineData("[::1]", "http://[::1]:2379/")]
    [InlineData("[::1]:2379", "http://[::1]:2379/")]
    [InlineData("https://etcd.example:2379/", "https://etcd.example:2379/")]
    public void Endpoints_are_read_as_people_write_them(string written, string meant)
    {
        using EtcdClient etcd = new(written);
        Assert.Equal(meant, etcd.Endpoint.ToString());
    }

    [Theory]
    [InlineData("", "no endpoint")]
    [InlineData(" , ", "no endpoint")]
    [InlineData("ftp://host", "scheme 'ftp'")]
    [InlineData("http://host:2379/v3", "has a path")]
    [InlineData("http://me:secret@host:2379", "set User and Password")]
    [InlineData("http://me:secret@ho st", "ho st")]
    public void Invalid_endpoints_are_refused_with_the_reason(string written, string reason)
    {
        string message = Assert.Throws<ArgumentException>(() => new EtcdClient(written)).Message;
        Assert.Contains(reason, message, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", message, StringComparison.Ordinal);
    }
}
