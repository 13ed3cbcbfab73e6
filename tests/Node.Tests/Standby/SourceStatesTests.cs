using WebEtcd.Node.Options;
using WebEtcd.Node.Standby;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Testing.Network;

namespace WebEtcd.Node.Tests.Standby;

/// <summary>Calls to members of a source that lag, have just been elected, or have just enabled authentication.</summary>
public sealed class SourceStatesTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_copy_signs_in_when_the_source_begins_to_deny_the_user_of_its_certificate()
    {
        bool isEnabled = false;
        await using ScriptedMember member = await ScriptedMember.StartAsync((method, token) => method switch
        {
            "Authenticate" => isEnabled ? new AuthenticateResponse { Token = "t.1" } : throw new EtcdException(EtcdErrors.AuthNotEnabled),
            _ when isEnabled && token is null => throw new EtcdException(EtcdErrors.PermissionDenied),
            _ => new RangeResponse { Count = 7 },
        });
        FollowOptions options = PatientOptions.For(member.Address);
        (options.User, options.Password) = ("root", "secret");
        using var connection = new SourceConnection(options);
        await connection.CallAsync(SourceMethods.Range, EtcdSource.SmallRead, Cancellation);

        isEnabled = true;

        Assert.Equal(7, (await connection.CallAsync(SourceMethods.Range, EtcdSource.SmallRead, Cancellation)).Count);
    }

    [Fact]
    public async Task A_member_that_lags_lists_a_lease_that_was_just_granted()
    {
        var applied = new LeaseLeasesResponse();
        await using ScriptedMember member = await ScriptedMember.StartAsync((method, _) =>
        {
            if (method != "Range")
            {
                return applied;
            }

            applied.Leases.Add(new LeaseStatus { ID = 9 });
            return new RangeResponse();
        });
        await using EtcdSource source = PatientOptions.For(member.Address).OpenSource();

        Assert.Equal(9, Assert.Single(await source.ListLeasesAsync(Cancellation)));
    }

    [Theory]
    [InlineData(9_223_372_036, 10)]
    [InlineData(11, 11)]
    [InlineData(-1, -1)]
    public async Task A_lease_that_the_source_does_not_count_down_has_its_full_time(long reported, long remaining)
    {
        await using ScriptedMember member = await ScriptedMember.StartAsync((_, _) => new LeaseTimeToLiveResponse { GrantedTTL = 10, TTL = reported });
        await using EtcdSource source = PatientOptions.For(member.Address).OpenSource();

        Assert.Equal(remaining, (await source.FindLeaseAsync(9, Cancellation))?.RemainingSeconds);
    }

    [Fact]
    public async Task A_source_counts_as_stopped_only_if_all_members_refuse_connections()
    {
        await using ScriptedMember running = await ScriptedMember.StartAsync((_, _) => throw new EtcdException(EtcdErrors.Timeout));
        var stopped = new Uri($"http://127.0.0.1:{LoopbackPorts.Free()}");

        Assert.False(await IsRefusedAsync(running.Address, stopped));
        Assert.False(await IsRefusedAsync(stopped, running.Address));
        Assert.True(await IsRefusedAsync(stopped, stopped));
    }

    private static async Task<bool> IsRefusedAsync(params Uri[] endpoints)
    {
        await using EtcdSource source = PatientOptions.For(endpoints).OpenSource();
        return (await Assert.ThrowsAsync<FollowSourceException>(() => source.FindLeaseAsync(9, Cancellation))).IsConnectionRefused;
    }
}
