using WebEtcd.Shared.Copies;
using WebEtcd.Shared.Findings;
using static WebEtcd.Shared.Tests.Copies.Samples;

namespace WebEtcd.Shared.Tests.Copies;

/// <summary>Plans for members whose peer URLs differ from the recorded ones.</summary>
public sealed class NewAddressTests
{
    [Theory]
    [InlineData("https://new1:2380", "member update 1 --peer-urls=https://new1:2380", false)]
    [InlineData("https://n1:2480", "member update 1 --peer-urls=https://n1:2480", false)]
    [InlineData("https://n10:2380", "member update 1 --peer-urls=https://n10:2380", false)]
    [InlineData(null, "member update 1 --peer-urls=PEER_URL", true)]
    [InlineData("https://10.0.0.1:2380", "member update 1 --peer-urls=PEER_URL", true)]
    [InlineData("https://[fd00::1]:2380", "member update 1 --peer-urls=PEER_URL", true)]
    [InlineData("https://N1.example.com:2380", "member update 1 --peer-urls=PEER_URL", true)]
    public void The_forced_member_gets_its_URL_before_a_member_is_added(string? advertised, string command, bool isConditional)
    {
        RecoveryStep[] steps = [.. Only(At(Member(1, 20), advertised)).Steps.SkipWhile(step => step.Kind != StepKind.Force)];

        RecoveryStep update = Assert.Single(steps.TakeWhile(step => step.Kind != StepKind.Add), step => step.Kind == StepKind.Update);
        Assert.EndsWith(command, update.Command, StringComparison.Ordinal);
        Assert.Equal(isConditional, update.Text.StartsWith("Only if", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("https://n1:2380", false)]
    [InlineData("https://new1:2380", true)]
    public void A_member_at_its_recorded_URL_or_with_join_needs_no_update(string advertised, bool joins)
    {
        DataCopy survivor = At(Member(1, 20), advertised);

        RecoveryOption option = Only(survivor with { State = survivor.State with { Joins = joins } });

        Assert.Equal(Remedy.Force, option.Remedy);
        Assert.DoesNotContain(option.Steps, step => step.Kind == StepKind.Update);
        Assert.Empty(option.Unasked);
    }

    [Theory]
    [InlineData(false, Remedy.Force)]
    [InlineData(true, Remedy.Resume)]
    public void A_moved_member_counts_for_the_quorum_only_if_another_one_reaches_it(bool isReached, Remedy remedy)
    {
        DataCopy first = WithRows(Member(1, 20), row => row with { Answers = isReached && row.Id == 2 });

        RecoveryOption option = Only(first, At(Member(2, 20), "https://new2:2380"));

        Assert.Equal(remedy, option.Remedy);
        const string Add = "add n2 --learner --peer-urls=https://new2:2380";
        Assert.Equal(!isReached, option.Steps.Any(step => step.Command.EndsWith(Add, StringComparison.Ordinal)));
    }

    [Fact]
    public void Members_that_advertise_the_addresses_of_their_recorded_names_count_for_the_quorum() => Assert.Equal(
        Remedy.Resume, Only(At(Member(1, 20), "https://10.0.0.1:2380"), At(Member(2, 20), "https://10.0.0.2:2380")).Remedy);

    [Fact]
    public void A_stopped_member_does_not_prove_that_a_moved_one_cannot_be_reached() => Assert.Equal(
        Remedy.Resume, Only(At(Member(1, 20), "https://new1:2380"), Member(2, 20) with { Kind = CopyKind.Directory }).Remedy);

    [Theory]
    [InlineData("https://n1:2380", "--initial-advertise-peer-urls https://n1:2380")]
    [InlineData("https://new1:2380", "--initial-advertise-peer-urls URL")]
    public void A_restore_has_no_URL_that_a_member_has_left(string advertised, string flag)
    {
        DataCopy survivor = At(Member(1, 20), advertised) with { RestoreArguments = "--initial-advertise-peer-urls https://n1:2380" };

        RecoveryStep restore = Assert.Single(Only(survivor, Backup(30)).Steps, step => step.Kind == StepKind.Restore);

        Assert.Contains(flag, restore.Command, StringComparison.Ordinal);
    }

    private static DataCopy At(DataCopy copy, string? url) =>
        copy with { State = copy.State with { AdvertisedPeerUrls = url is null ? [] : [url] } };

    private static RecoveryOption Only(params DataCopy[] copies) =>
        Assert.Single(RecoveryRules.Plan(new RecoveryFacts(copies, MemberSearch.FindAbsent([], copies))).Options);
}
