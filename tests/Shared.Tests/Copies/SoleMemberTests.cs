using WebEtcd.Shared.Copies;
using WebEtcd.Shared.Findings;
using static WebEtcd.Shared.Tests.Copies.Samples;

namespace WebEtcd.Shared.Tests.Copies;

/// <summary>A plan that keeps a sole member makes it reachable before it adds the others.</summary>
public sealed class SoleMemberTests
{
    private const string Default = "http://localhost:2380";

    [Theory]
    [InlineData("http://n{0}:2380", "http://n1:2380", "http://n2:2380")]
    [InlineData("http://10.0.0.{0}:2380", "http://10.0.0.1:2380", "http://10.0.0.2:2380")]
    [InlineData("", "PEER_URL", "PEER_URL")]
    public void Members_that_were_each_restored_alone_are_added_after_an_update(string advertised, string updated, string added)
    {
        RecoveryPlan plan = Plan(RestoredAlone(1, advertised), RestoredAlone(2, advertised));

        Assert.Equal(
            [$"member update 9 --peer-urls={updated}", $"member add n2 --learner --peer-urls={added}", "member promote NEW_ID"],
            CommandsOf(plan.Options.Single(option => option.Kept.Name == "n1")));
    }

    [Fact]
    public void A_sole_member_is_not_updated_if_it_has_its_recorded_URL_or_nobody_is_added()
    {
        RecoveryPlan plan = Plan(RestoredAlone(1, Default), RestoredAlone(2, "http://n2:2380"));

        Assert.DoesNotContain(plan.Options.Single(option => option.Kept.Name == "n1").Steps, step => step.Kind == StepKind.Update);
        Assert.Empty(Plan(RestoredAlone(1, "http://n1:2380")).Options[0].Steps);
    }

    [Fact]
    public void A_member_whose_data_lists_others_is_not_updated()
    {
        DataCopy alias = Member(1, 30, leader: 1) with { State = Member(1, 30, leader: 1).State with { AdvertisedPeerUrls = ["https://alias:1"] } };

        RecoveryOption option = Plan(alias, Member(2, 30, leader: 1), Stopped(Member(3, 25, history: 1))).Options[0];

        Assert.Equal(Remedy.Replace, option.Remedy);
        Assert.DoesNotContain(option.Steps, step => step.Kind == StepKind.Update);
    }

    [Theory]
    [InlineData("http://127.0.0.1:2380", true)]
    [InlineData("http://[::1]:2380", true)]
    [InlineData("http://10.0.0.1:2380", false)]
    public void Localhost_is_a_spelling_only_of_a_loopback_address(string url, bool mayBeSame) =>
        Assert.All([PeerUrlSpelling.MayBeSame(Default, url), PeerUrlSpelling.MayBeSame(url, Default)], result => Assert.Equal(mayBeSame, result));

    private static DataCopy RestoredAlone(ulong number, string advertised)
    {
        DataCopy copy = Member(number, 25, leader: 9, history: (int)number);
        return copy with
        {
            State = copy.State with
            {
                MemberId = 9,
                Members = [Row(number) with { Id = 9, PeerUrls = [Default], DirectoryId = number }],
                AdvertisedPeerUrls = advertised.Length == 0 ? [] : [advertised.Replace("{0}", $"{number}", StringComparison.Ordinal)],
            },
        };
    }

    private static RecoveryPlan Plan(params DataCopy[] copies) => RecoveryRules.Plan(new RecoveryFacts(MemberNames.Align(copies), []));

    private static IEnumerable<string> CommandsOf(RecoveryOption option) => option.Steps
        .Where(step => step.Command.StartsWith("etcdctl --endpoints=https://n1:2379 ", StringComparison.Ordinal))
        .Select(step => step.Command.Split(' ', 3)[2]);
}
