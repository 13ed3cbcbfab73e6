using WebEtcd.Node.Consensus;
using WebEtcd.Raft;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Simulation.Tests.World;
using WebEtcd.StateMachine.Membership;
using WebEtcd.Testing;

namespace WebEtcd.Simulation.Tests.Updates;

/// <summary>
/// Updates the peer URLs of three voters through random members. An update that succeeds is in the log once, and one that is refused never.
/// Only one with an unanswered call times out, and none such is refused. The cluster keeps its quorum.
/// </summary>
[Trait(Needs.Trait, Needs.Time)]
public sealed class UpdateTests
{
    private const string Twice = "an update is applied twice";

    public static TheoryData<int> SeedData => [.. SeedRange.Of("WEBETCD_SIM_SEEDS", 24)];

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [MemberData(nameof(SeedData))]
    public void Updates_to_other_names_of_the_same_hosts_succeed_unless_messages_are_lost(int seed) =>
        Assert.Null(FindViolation(new RedialWorld(seed, voters: 3) { LostPercent = seed % 3 * 25 }, areAliases: true, together: seed % 2 == 0));

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [MemberData(nameof(SeedData))]
    public void Of_three_updates_before_any_restart_one_succeeds_and_the_refusals_name_its_member(int seed) =>
        Assert.Null(FindViolation(new RedialWorld(seed, voters: 3), areAliases: false, together: seed % 2 == 0));

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void A_call_that_is_repeated_without_the_applied_index_is_found() => Assert.Contains(
        Enumerable.Range(1, 50),
        seed => FindViolation(new RedialWorld(seed, voters: 3) { LostPercent = 50, RepeatsBlindly = true }, areAliases: true, together: false) == Twice);

    [Fact]
    public void A_refusal_takes_one_election_timeout()
    {
        var world = new RedialWorld(1, voters: 3);
        ulong leader = Settle(world);
        Task<MemberUpdateResponse> first = Begin(world, leader, (leader % 3) + 1, "first");
        world.RunUntil(() => first.IsCompleted);

        Task<MemberUpdateResponse> second = Begin(world, leader, leader, "second");
        world.RunFor(950 * WorldSettings.Millisecond);
        Assert.False(second.IsCompleted);
        world.RunFor(100 * WorldSettings.Millisecond);
        Assert.True(second.IsFaulted);
    }

    [Fact]
    public void A_member_that_its_update_cuts_off_reports_success_after_one_election_timeout()
    {
        var world = new RedialWorld(1, voters: 3);
        ulong follower = world.DeafId = (Settle(world) % 3) + 1;

        Task<MemberUpdateResponse> update = Begin(world, follower, follower, "moved");
        world.RunFor(950 * WorldSettings.Millisecond);
        Assert.False(update.IsCompleted);
        world.RunFor(100 * WorldSettings.Millisecond);

        Assert.Contains(ResultOf(update)!.Members, member => member.PeerURLs.Contains(HostAddresses.UrlOf("moved")));
    }

    [Fact]
    public void A_stop_after_the_answer_of_the_leader_does_not_hide_the_success()
    {
        var world = new RedialWorld(1, voters: 3);
        ulong follower = world.DeafId = (Settle(world) % 3) + 1;
        Task<MemberUpdateResponse> update = Begin(world, follower, follower, "moved");
        world.RunFor(200 * WorldSettings.Millisecond);

        MemberLife life = world.Members[follower].Life!;
        life.Enter(() => life.Runtime.Consensus.Tracker.Close(EtcdErrors.Stopped));
        world.RunFor(100 * WorldSettings.Millisecond);

        Assert.NotNull(ResultOf(update));
    }

    [Fact]
    public void After_a_lost_answer_a_snapshot_makes_the_outcome_unknown()
    {
        var world = new RedialWorld(1, voters: 3) { LostPercent = 100 };
        ulong follower = world.DeafId = (Settle(world) % 3) + 1;
        Task<MemberUpdateResponse> update = Begin(world, follower, follower, "moved");
        world.RunFor(200 * WorldSettings.Millisecond);

        // As if the follower had received the entry within a snapshot.
        ConsensusState state = world.Members[follower].Life!.Runtime.Consensus.State;
        state.AppliedIndex = state.SnapshotIndex = world.Leader!.Raft.HardState.Commit;
        world.RunFor(200 * WorldSettings.Millisecond);

        Assert.Equal(EtcdErrors.Timeout, Assert.IsType<EtcdException>(update.Exception?.InnerException).Error);
        Assert.Equal(1, CountEntries(world, "moved"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void After_a_lost_answer_no_refusal_of_a_leader_is_final(bool catchesUp)
    {
        var world = new RedialWorld(1, voters: 3) { LostPercent = 100 };
        ulong follower = world.DeafId = (Settle(world) % 3) + 1;
        Task<MemberUpdateResponse> update = Begin(world, follower, follower, "moved");
        world.Addresses.AddName(follower, "moved");
        world.RunUntil(() => world.Unanswered.Count > 0);

        world.Refusal = EtcdErrors.MemberNotFound;
        world.RunFor(200 * WorldSettings.Millisecond);
        world.DeafId = catchesUp ? 0 : follower;
        world.RunUntil(() => update.IsCompleted);

        Assert.Equal(catchesUp ? null : EtcdErrors.Timeout.Message, update.Exception?.InnerException!.Message);
        Assert.True(!catchesUp || ResultOf(update) is not null);
        Assert.Equal(1, CountEntries(world, "moved"));
    }

    /// <summary>The leader waits for its restart, so the follower would refuse the update of the third member.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_follower_refuses_in_place_of_its_leader_only_if_no_call_was_sent(bool isSent)
    {
        var world = new RedialWorld(1, voters: 3) { LostPercent = 100 };
        ulong leader = Settle(world), follower = (leader % 3) + 1, third = (follower % 3) + 1;
        Task<MemberUpdateResponse> first = Begin(world, leader, leader, "first");
        world.RunUntil(() => isSent || !world.Members[follower].Life!.Port.IsConnected(leader));

        Task<MemberUpdateResponse> second = Begin(world, follower, third, "second");
        world.RunUntil(() => second.IsCompleted);

        Assert.Equal((true, isSent), (first.IsCompletedSuccessfully, world.Unanswered.Contains(third)));
        string expected = isSent ? EtcdErrors.Timeout.Message : "etcdserver: unhealthy cluster";
        Assert.StartsWith(expected, second.Exception?.InnerException!.Message, StringComparison.Ordinal);
    }

    private static string? FindViolation(RedialWorld world, bool areAliases, bool together)
    {
        Settle(world);
        ulong[] targets = [1, 2, 3];
        world.Scheduler.Random.Shuffle(targets);
        Dictionary<ulong, Task<MemberUpdateResponse>> updates = [];
        foreach (ulong target in targets)
        {
            if (areAliases)
            {
                world.Addresses.AddName(target, $"new{target}");
            }

            // A member that was cut off a while ago has no leader, and the service refuses its callers before this step.
            ulong[] led = [.. targets.Where(id => world.Members[id].Life!.Runtime.Consensus.State.LeaderId != 0)];
            Task<MemberUpdateResponse> update = updates[target] = Begin(world, world.Scheduler.OneOf(led.Length > 0 ? led : targets), target, $"new{target}");
            world.RunUntil(() => together || update.IsCompleted);
        }

        world.RunUntil(() => updates.Values.All(update => update.IsCompleted));
        world.RunFor(8 * WorldSettings.Second);
        ulong[] moved = [.. targets.Where(target => updates[target].IsCompletedSuccessfully)];
        foreach ((ulong target, Task<MemberUpdateResponse> update) in updates)
        {
            int entries = CountEntries(world, $"new{target}");
            string? error = update.Exception?.InnerException!.Message;
            if (entries <= 1 && error is not null && world.Unanswered.Contains(target))
            {
                if (error != EtcdErrors.Timeout.Message)
                {
                    return $"an update fails with '{error}' after an unanswered call";
                }

                continue;
            }

            if (entries != (error is null ? 1 : 0))
            {
                return entries > 1 ? Twice : $"{entries} entries have an update that ends with '{error}'";
            }

            // A member that applies late may redial for longer than an election timeout.
            bool IsNamed(ulong id) => error.Contains($"restart {world.Members[id].Life!.State.Membership.NameOrId(id)} ", StringComparison.Ordinal);
            if (error is not null && !(moved.Any(IsNamed) && (!areAliases || world.LostPercent > 0)))
            {
                return $"an update fails with '{error}'";
            }
        }

        return world.Leader is null || (!areAliases && moved.Length != 1) ? $"{moved.Length} updates succeed, and {world.Leader} leads" : null;
    }

    /// <summary>Returns the ID of the leader.</summary>
    private static ulong Settle(RedialWorld world)
    {
        world.Found();
        world.RunUntil(() => world.Leader is not null);
        world.RunFor(2 * WorldSettings.Second);
        return world.Leader!.MemberId;
    }

    private static Task<MemberUpdateResponse> Begin(RedialWorld world, ulong through, ulong target, string host)
    {
        MemberLife life = world.Members[through].Life!;
        var change = new MembershipChange(MembershipChangeKind.Update, new MemberRecord(target, "", [HostAddresses.UrlOf(host)], [], IsLearner: false));
        Task<MemberUpdateResponse>? call = null;
        life.Enter(() => life.Threads.Run(() => call = life.Services.Updater.UpdateAsync(change, CancellationToken.None)));
        return call!;
    }

    private static MemberUpdateResponse ResultOf(Task<MemberUpdateResponse> ended)
    {
        Assert.True(ended.IsCompleted);
        return ended.GetAwaiter().GetResult();
    }

    private static int CountEntries(RedialWorld world, string host) => world.Overseer.Committed.Entries
        .Where(entry => entry.Type != EntryType.Normal)
        .Count(entry => MembershipEntry.TryDecode(entry)?.Member.PeerUrls.Contains(HostAddresses.UrlOf(host)) == true);
}
