using WebEtcd.Node.Fairness;

namespace WebEtcd.Node.Tests.Fairness;

public sealed class FairQueueTests
{
    private readonly FairQueue _queue = new();

    [Fact]
    public void Clients_get_equal_bytes_whatever_their_sizes_and_connections()
    {
        for (int i = 0; i < 1000; i++)
        {
            Add("large", $"connection {i % 8}", 1000);
            Add("small", "connection", 100);
        }

        QueuedWrite[] first = Take(550);
        Assert.InRange(first.Count(write => write.Client.Program == "large"), 49, 51);
    }

    [Theory]
    [InlineData("modest")]
    [InlineData("flood")]
    public void A_small_write_passes_a_flood_also_of_the_same_program(string program)
    {
        for (int i = 0; i < 64; i++)
        {
            Add("flood", $"connection {i % 8}", 1_000_000);
        }

        Take(11);
        QueuedWrite modest = Add(program, "own connection", 100);
        Assert.Contains(modest, Take(6));
    }

    [Fact]
    public void A_large_write_is_not_starved_by_ever_new_clients()
    {
        QueuedWrite large = Add("large", "c", 10_000);
        int turns = 0;
        for (; turns < 1000; turns++)
        {
            Add($"client {turns}", "c", 1000);
            if (_queue.TakeNext() == large)
            {
                break;
            }
        }

        Assert.InRange(turns, 9, 10);
    }

    [Fact]
    public void The_writes_of_a_connection_keep_their_order()
    {
        QueuedWrite[] writes = [Add("a", "c", 5000), Add("a", "c", 10), Add("a", "c", 700), Add("a", "c", 1)];
        Assert.True(_queue.Remove(writes[2]));
        Assert.False(_queue.Remove(writes[2]));
        Assert.Equal([writes[0], writes[1], writes[3]], Take(3));
        Assert.Equal(0, _queue.Count);
    }

    private QueuedWrite Add(string program, string connection, long bytes)
    {
        QueuedWrite write = new(new WriteClient("", "10.0.0.1", program), connection, bytes);
        _queue.Add(write);
        return write;
    }

    private QueuedWrite[] Take(int count) => [.. Enumerable.Range(0, count).Select(_ => _queue.TakeNext())];
}
