using WebEtcd.Node.Consensus;
using WebEtcd.Raft;
using WebEtcd.Shared.Foundation;

namespace WebEtcd.Node.Tests.Consensus;

public sealed class DeferredCommitMessagesTests
{
    private const ulong Follower = 2;
    private const ulong Other = 3;

    private static readonly TimeSpan AMoment = TimeSpan.FromMilliseconds(1);

    private readonly ManualTime _time = new();
    private readonly DeferredCommitMessages _news;

    public DeferredCommitMessagesTests()
    {
        _news = new DeferredCommitMessages(new MonotonicClock(_time));
    }

    [Fact]
    public void A_commit_is_deferred_to_the_next_write_while_writes_are_frequent()
    {
        WriteTwice();
        Assert.Empty(Filter(Commit(7)));
        Message write = Write(8);
        Assert.Equal([write], Filter(write));
        Pass(10);
        Assert.Empty(_news.TakeDueMessages());
    }

    [Fact]
    public void A_deferred_commit_is_sent_when_no_write_follows()
    {
        WriteTwice();
        Message news = Commit(7);
        Filter(news);
        Assert.Equal(2, _news.DueMs);
        Assert.Empty(_news.TakeDueMessages());
        Pass(2);
        Assert.Equal([news], _news.TakeDueMessages());
        Assert.Equal(long.MaxValue, _news.DueMs);
    }

    [Fact]
    public void The_commit_of_a_single_write_is_sent_at_once()
    {
        Filter(Write(6));
        Pass(5);
        Filter(Write(7));
        Message news = Commit(7);
        Assert.Equal([news], Filter(news));
    }

    [Fact]
    public void A_follower_with_waiting_clients_gets_commits_at_once()
    {
        _news.FlushSoon(Follower);
        WriteTwice();
        Message told = Commit(7);
        Assert.Equal([told], Filter(told, Commit(7, Other)));
    }

    [Fact]
    public void Other_messages_flush_deferred_commits()
    {
        WriteTwice();
        Message news = Commit(7);
        Filter(news);
        Message elsewhere = new() { Type = MessageType.Heartbeat, To = Other };
        Assert.Equal([elsewhere], Filter(elsewhere));
        Message answer = new() { Type = MessageType.ReadIndexResponse, To = Follower };
        Assert.Equal([news, answer], Filter(answer));
    }

    private static Message Commit(ulong commit, ulong to = Follower) => new() { Type = MessageType.Append, To = to, Commit = commit };

    private static Message Write(ulong index) => new() { Type = MessageType.Append, To = Follower, Entries = [new Entry(1, index, EntryType.Normal, default)] };

    private void WriteTwice()
    {
        Filter(Write(6));
        Filter(Write(7));
    }

    private void Pass(int moments) => _time.Advance(moments * AMoment);

    private IReadOnlyList<Message> Filter(params Message[] messages) => [.. _news.Filter(messages)];
}
