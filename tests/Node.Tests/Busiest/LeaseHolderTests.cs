using WebEtcd.Node.Busiest;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Tests.Busiest;

/// <summary>What the finding about a full store blames. The quota has room for 512 leases.</summary>
public sealed class LeaseHolderTests : IAsyncLifetime
{
    private AuthNode _node = null!;
    private WriteHistory _history = null!;

    public async ValueTask InitializeAsync()
    {
        _node = await AuthNode.StartAsync("--quota-backend-bytes=32768");
        _history = _node.Get<WriteHistory>();
    }

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(1, "granted to leak from 10.0.0.0.")]
    [InlineData(20, "granted to leak.")]
    public async Task Leases_and_their_client_are_named_instead_of_other_clients(int addresses, string expected)
    {
        await PutAsync(bytes: 10);
        LeaseGrantResponse[] ended = await GrantAsync("tidy", 480);
        await Task.WhenAll(ended.Select(lease => _node.Leases.RevokeAsync(new() { ID = lease.ID }, CallContext.None).AsTask()));
        await GrantAsync("leak", 450, addresses);

        Finding finding = Explain();

        Assert.Contains("450 leases take", finding.Cause, StringComparison.Ordinal);
        Assert.Contains("revoke them", finding.NextStep, StringComparison.Ordinal);
        Assert.EndsWith(expected, finding.Names, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(22_000)]
    [InlineData(10)]
    public async Task Leases_are_not_blamed_if_keys_take_more_or_the_quota_has_room(int bytes)
    {
        await PutAsync(bytes);
        await GrantAsync("leak", 100);

        Finding finding = Explain();

        Assert.Equal("", finding.Cause);
        Assert.Contains("came from writer", finding.Names, StringComparison.Ordinal);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task No_client_is_named_for_leases_from_before_a_restart()
    {
        await GrantAsync("leak", 450);
        _node = await _node.RestartAsync("--quota-backend-bytes=32768");
        _history = _node.Get<WriteHistory>();
        await GrantAsync("tidy", 5);

        Finding finding = Explain();

        Assert.Contains("455 leases take", finding.Cause, StringComparison.Ordinal);
        Assert.Null(finding.Names);
    }

    private static CallContext Client(string name, int address = 0) =>
        new() { Origin = new CallOrigin(ChangeSource.Grpc, $"10.0.0.{address}", name) };

    private async Task PutAsync(int bytes) => await _node.Keys.PutAsync(
        new PutRequest { Key = AuthNode.Bytes("b/k"), Value = AuthNode.Bytes(new string('v', bytes)) }, Client("writer"));

    private Task<LeaseGrantResponse[]> GrantAsync(string client, int count, int addresses = 1) => Task.WhenAll(
        Enumerable.Range(0, count).Select(i => _node.Leases.GrantAsync(new() { TTL = 6000 }, Client(client, i % addresses)).AsTask()));

    private Finding Explain()
    {
        _history.Rotate();
        var alarm = new Finding(FindingLevel.Error, FindingCodes.NoSpace, "No space", "", "") { Blames = Blame.Growth };
        return _node.Get<IFindingSource>().Explain(alarm);
    }
}
