using System.Text;
using WebEtcd.Storage.Disk;
using WebEtcd.Storage.History;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Storage.Tests.History;

public sealed class HistoryLogTests
{
    private static readonly string Directory = Path.GetFullPath("/data/member/store-history");

    private readonly SimulatedDisk _disk = new();
    private readonly List<string> _damaged = [];

    public HistoryLogTests() => _disk.CreateDirectory("/data/member");

    [Fact]
    public void Records_are_read_by_time_also_by_the_next_process()
    {
        Open().Append([Record(1, "a"), Record(2, "b")]);
        HistoryLog log = Open();
        log.Append([Record(3, "c")]);
        foreach (HistoryLog reader in new[] { log, Open() })
        {
            Assert.Equal(["a", "b", "c"], Read(reader));
            Assert.Equal(["b"], Read(reader, 2, 2));
            Assert.Equal(1, reader.FirstMs());
        }

        Assert.Empty(_damaged);
    }

    [Fact]
    public void A_clock_that_is_set_back_loses_nothing()
    {
        HistoryLog log = Open();
        log.Append([Record(1000, "before")]);
        log.Append([Record(5, "after")]);
        Assert.Equal(["after"], Read(log, 0, 10));
        Assert.Equal(["before"], Read(Open(), 900, 2000));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void The_oldest_go_when_there_are_too_many_bytes()
    {
        const long MaxBytes = 320 * 1024;
        HistoryLog log = Open(MaxBytes);
        string text = new('x', 1000);
        for (int i = 0; i < 1000; i++)
        {
            log.Append([Record(i, $"{i} {text}")]);
            Assert.True(_disk.Files().Sum(file => _disk.Contents(file).Length) <= MaxBytes);
        }

        int[] kept = [.. Read(log).Select(line => int.Parse(line.Split(' ')[0], System.Globalization.CultureInfo.InvariantCulture))];
        Assert.Equal(Enumerable.Range(1000 - kept.Length, kept.Length), kept);
        Assert.InRange(kept.Length, 280, 320);
        Assert.Equal(1000 - kept.Length, Open(MaxBytes).FirstMs());
    }

    [Theory]
    [InlineData(1)]
    [InlineData(19)]
    [InlineData(22)]
    public void A_tail_that_was_cut_short_is_left_out_and_overwritten(int bytesLeft)
    {
        Open().Append([Record(1, "whole"), Record(2, "whole too")]);
        string path = Assert.Single(_disk.Files());
        int end = _disk.Contents(path).Length;
        Open().Append([Record(3, "cut short")]);
        using (IDiskFile file = _disk.Open(path, DiskOpenMode.Existing))
        {
            file.SetLength(end + bytesLeft);
        }

        HistoryLog log = Open();
        Assert.Equal(["whole", "whole too"], Read(log));
        log.Append([Record(4, "next")]);
        Assert.Equal(["whole", "whole too", "next"], Read(log));
        Assert.Equal(["whole", "whole too", "next"], Read(Open()));
        Assert.Empty(_damaged);
    }

    [Theory]
    [InlineData(3021, 300)]
    [InlineData(1007, 529)]
    [InlineData(1024, 512)]
    [InlineData(2560, 461)]
    public void The_zeros_that_a_power_cut_leaves_are_not_damage(int offset, int length)
    {
        Open().Append([.. Enumerable.Range(1, 3).Select(number => Record(number, new string('x', 987)))]);
        using (IDiskFile file = _disk.Open(Assert.Single(_disk.Files()), DiskOpenMode.Existing))
        {
            file.Write(offset, new byte[length]);
        }

        Assert.Equal(offset == 3021 ? 3 : 2, Read(Open()).ToArray().Length);
        Assert.Empty(_damaged);
    }

    [Fact]
    public void A_flipped_bit_costs_one_record_wherever_it_is()
    {
        HistoryLog log = Open();
        log.Append([Record(1, "first"), Record(2, "second"), Record(3, "third")]);
        string path = Assert.Single(_disk.Files());
        int length = _disk.Contents(path).Length;
        int start = HistoryFormat.HeaderBytes + "first".Length;
        int end = start + HistoryFormat.HeaderBytes + "second".Length;
        for (int bit = start * 8; bit < end * 8; bit++)
        {
            _disk.FlipBit(path, bit);
            Assert.Equal(["first", "third"], Read(Open()));
            _disk.FlipBit(path, bit);
        }

        Assert.Equal(length, _disk.Contents(path).Length);
        Assert.Equal((end - start) * 8, _damaged.Count);
    }

    [Theory]
    [InlineData(DiskFault.NoSpace)]
    [InlineData(DiskFault.ShortWrite)]
    [InlineData(DiskFault.InputOutputError)]
    public void A_record_that_the_disk_refuses_damages_nothing_and_can_be_written_again(DiskFault fault)
    {
        HistoryLog log = Open();
        log.Append([Record(1, "before")]);
        string longText = new('x', 5000);
        _disk.FailAt(_disk.Operations + 1, fault);
        Assert.ThrowsAny<IOException>(() => log.Append([Record(2, longText)]));
        Assert.Equal(["before"], Read(log));
        log.Append([Record(2, longText), Record(3, "after")]);
        Assert.Equal(["before", longText, "after"], Read(log));
        Assert.Equal(["before", longText, "after"], Read(Open()));
    }

    [Fact]
    public void The_newest_are_found_without_reading_all()
    {
        // Each record fills a file.
        string filler = new('x', 16_000);
        Open(256 * 1024).Append([Record(1, "1" + filler), Record(2, "2" + filler), Record(3, "3" + filler)]);
        Assert.Equal(3, _disk.Files().Count);
        HistoryLog log = Open(256 * 1024);
        Assert.Empty(Newest(log, 0));
        Assert.Equal(["2", "3"], Newest(log, 2));
        Assert.Equal(["1", "2", "3"], Newest(log, 9));

        List<string> Newest(HistoryLog from, int count)
        {
            List<string> found = [];
            from.VisitNewest(count, (_, data) => found.Add(Encoding.UTF8.GetString(data[..1])));
            return found;
        }
    }

    private static HistoryRecord Record(long atMs, string text) => new(atMs, Encoding.UTF8.GetBytes(text));

    private static List<string> Read(HistoryLog log, long fromMs = 0, long untilMs = long.MaxValue)
    {
        List<string> found = [];
        log.Visit(fromMs, untilMs, (_, data) => found.Add(Encoding.UTF8.GetString(data)));
        return found;
    }

    private HistoryLog Open(long maxBytes = 1 << 20) => new(_disk, Directory, "events", maxBytes, (file, offset) => _damaged.Add($"{file} {offset}"));
}
