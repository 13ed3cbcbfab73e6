using Google.Protobuf;
using Microsoft.Extensions.Configuration;
using WebEtcd.Client.Tests.Fakes;
using WebEtcd.Extensions.Configuration;
using WebEtcd.Shared.Protos;
using WebEtcd.Testing;

namespace WebEtcd.Client.Tests;

public sealed class FallenRevisionTests
{
    [Theory]
    [InlineData(5, true, "restored")]
    [InlineData(20, false, "changed")]
    public async Task A_read_tells_a_restore_from_a_member_that_is_behind(long revisionOfCluster, bool isFresh, string value)
    {
        await using ScriptedMember member = await ScriptedMember.StartAsync();
        member.Answer("Range", Keys(20, Entry("old", 3)));
        await using EtcdClient etcd = new(member.Address);
        await using IAsyncEnumerator<EtcdState> states = etcd.FollowAsync(EtcdRange.All).GetAsyncEnumerator();
        Assert.True(await states.MoveNextAsync());

        member.Answer("Range", Keys(revisionOfCluster, Entry("restored", 3)));
        member.AnswerWatch(5, Entry("changed", 21));

        Assert.True(await states.MoveNextAsync().AsTask().Soon());
        Assert.Equal((isFresh, value), (states.Current.IsFresh, Assert.Single(states.Current.Changes).Entry!.Value.ToString()));
    }

    [Fact]
    public async Task A_watch_may_begin_at_a_future_revision()
    {
        await using ScriptedMember member = await ScriptedMember.StartAsync();
        member.Answer("Range", Keys(5, Entry("old", 3)));
        member.AnswerWatch(5, Entry("changed", 21));
        await using EtcdClient etcd = new(member.Address);
        Assert.Equal(21, (await etcd.WatchAsync(EtcdRange.All, new EtcdWatchOptions { FromRevision = 20 }).FirstAsync().AsTask().Soon()).Revision);
    }

    [Fact]
    public async Task Configuration_finds_a_restore_whose_revision_has_caught_up()
    {
        await using ScriptedMember member = await ScriptedMember.StartAsync();
        member.Answer("Range", Keys(20, Entry("lost", 19)));
        member.AnswerWatch(30);
        EtcdConfigurationSource source = new() { Prefix = "c", CheckInterval = TimeSpan.FromMilliseconds(50), StartTimeout = Patience.Long };
        source.Client.Endpoints = member.Address;
        using var configuration = (ConfigurationRoot)new ConfigurationBuilder().Add(source).Build();
        Assert.Equal("lost", configuration["Colour"]);

        member.Answer("Range", Keys(30, Entry("restored", 3)));

        await Patience.UntilAsync(() => configuration["Colour"] == "restored");
    }

    private static RangeResponse Keys(long revision, KeyValue entry) => new() { Header = ScriptedMember.At(revision), Kvs = { entry } };

    private static KeyValue Entry(string value, long revision)
        => new() { Key = ByteString.CopyFromUtf8("c/Colour"), Value = ByteString.CopyFromUtf8(value), ModRevision = revision };
}
