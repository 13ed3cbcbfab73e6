namespace WebEtcd.Raft.Tests;

public sealed class MessageCodecTests
{
    [Fact]
    public void Random_messages_survive_the_round_trip()
    {
        const int Seed = 11;
        var random = new Random(Seed);
        for (int i = 0; i < 5000; i++)
        {
            Message message = RandomMessages.Next(random);
            byte[] data = MessageCodec.Encode(message);
            Assert.Equal(MessageCodec.Size(message), data.Length);
            Assert.Equal(MessageText.Of(message), MessageText.Of(MessageCodec.Decode(data)));
        }
    }

    [Fact]
    public void The_bytes_are_those_of_etcds_definition()
    {
        var message = new Message
        {
            Type = MessageType.Append,
            To = 2,
            From = 1,
            Term = 3,
            LogTerm = 2,
            Index = 300,
            Commit = 299,
            Entries = [new Entry(3, 301, EntryType.Normal, "hi"u8.ToArray())],
        };
        byte[] expected =
        [
            0x08, 3, 0x10, 2, 0x18, 1, 0x20, 3, 0x28, 2, 0x30, 0xAC, 0x02,
            0x3A, 9, 0x10, 3, 0x18, 0xAD, 0x02, 0x22, 2, (byte)'h', (byte)'i',
            0x40, 0xAB, 0x02,
        ];
        Assert.Equal(expected, MessageCodec.Encode(message));
    }

    [Fact]
    public void Fields_of_a_later_version_are_passed_over()
    {
        byte[] data = [.. MessageCodec.Encode(new Message { Type = MessageType.Heartbeat, From = 1, Term = 5 }), 0xA0, 0x06, 0x2A, 0xAA, 0x06, 2, 1, 2];
        Assert.Equal((MessageType.Heartbeat, 1UL, 5UL), (MessageCodec.Decode(data).Type, MessageCodec.Decode(data).From, MessageCodec.Decode(data).Term));
    }

    [Theory]
    [InlineData("08", "cut short")]
    [InlineData("0880", "cut short")]
    [InlineData("0818", "message type 24 is unknown")]
    [InlineData("0800", "stays within its node")]
    [InlineData("10FFFFFFFFFFFFFFFFFF02", "more than 64 bits")]
    [InlineData("10FFFFFFFFFFFFFFFFFFFF01", "more than 64 bits")]
    [InlineData("3A05", "claims 5 bytes, 0 are left")]
    [InlineData("3AFFFFFFFF0F", "claims")]
    [InlineData("1201", "wire type 2 instead of 0")]
    [InlineData("3801", "wire type 0 instead of 2")]
    [InlineData("00", "field number")]
    [InlineData("5002", "reject flag 2 is unknown")]
    [InlineData("3A020803", "entry type 3 is unknown")]
    [InlineData("3A020801", "entry type 1 is not supported")]
    [InlineData("4A0612040A021801", "joint consensus")]
    [InlineData("4A0612040A022001", "joint consensus")]
    [InlineData("4A0612040A022801", "joint consensus")]
    [InlineData("3A0110", "cut short")]
    [InlineData("4A021201", "claims 1 bytes, 0 are left")]
    [InlineData("72020801", "storage messages")]
    [InlineData("7B", "unknown wire type 3")]
    [InlineData("8080808010", "field number")]
    [InlineData("4A0712050A030A0180", "cut short")]
    [InlineData("7D0000", "cut short")]
    public void Malformed_bytes_are_refused_with_a_reason(string hex, string wrong)
    {
        // The start is valid, so only the type can be the reason of the error.
        byte[] data = [0x08, 0x03, .. Convert.FromHexString(hex)];
        FormatException error = Assert.Throws<FormatException>(() => MessageCodec.Decode(data));
        Assert.Contains(wrong, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Damaged_messages_are_refused_or_read_but_never_break_the_reader()
    {
        const int Seed = 12;
        var random = new Random(Seed);
        for (int i = 0; i < 20_000; i++)
        {
            byte[] data = MessageCodec.Encode(RandomMessages.Next(random));
            if (random.Next(2) == 0)
            {
                data = data[..random.Next(data.Length + 1)];
            }

            for (int n = random.Next(3); n > 0 && data.Length > 0; n--)
            {
                data[random.Next(data.Length)] = (byte)random.Next(256);
            }

            bool isRead = MessageCodec.TryDecode(data, out Message? message, out string? error);
            Assert.True(isRead == (message is not null) && isRead == (error is null), $"seed {Seed}, message {i}");
        }
    }

    [Fact]
    public void Local_messages_are_not_written()
    {
        var message = new Message { Type = (MessageType)10 };
        Assert.Throws<ArgumentException>(() => MessageCodec.Encode(message));
    }

    [Fact]
    public void Only_the_message_types_that_are_not_reserved_are_read()
    {
        IEnumerable<int> read = Enumerable.Range(0, 128)
            .Where(type => MessageCodec.TryDecode(new byte[] { 0x08, (byte)type }, out _, out _));
        Assert.Equal([2, 3, 4, 5, 6, 7, 8, 9, 13, 14, 15, 16, 17, 18], read);
    }

    [Theory]
    [InlineData(EntryType.ConfChangeV2, "", "one step")]
    [InlineData(EntryType.ConfChangeV2, "1202100112021002", "one step")]
    [InlineData(EntryType.ConfChangeV2, "080112021001", "no transition")]
    [InlineData(EntryType.ConfChangeV2, "080212021001", "no transition")]
    [InlineData(EntryType.ConfChangeV2, "12020804", "kind of step 4 is unknown")]
    [InlineData(EntryType.ConfChangeV2, "1205", "claims 5 bytes")]
    [InlineData((EntryType)1, "12021001", "holds no configuration change")]
    [InlineData(EntryType.ConfChangeV2, "120110", "cut short")]
    [InlineData(EntryType.Normal, "", "holds no configuration change")]
    public void Malformed_configuration_changes_are_refused(EntryType type, string hex, string wrong)
    {
        FormatException error = Assert.Throws<FormatException>(() => ConfChange.Decode(type, Convert.FromHexString(hex)));
        Assert.Contains(wrong, error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("7807")]
    [InlineData("790707070707070707")]
    [InlineData("7A020707")]
    [InlineData("7D07070707")]
    public void An_unknown_field_of_each_wire_type_is_passed_over_at_each_depth(string unknown)
    {
        string snapshot = Nested("4A", Nested("12", Nested("0A", "0801")));
        Message message = MessageCodec.Decode(Convert.FromHexString("0807" + Nested("3A", "1005") + snapshot + unknown));
        Assert.Equal((5UL, 1UL), (message.Entries.Single().Term, message.Snapshot!.Metadata.ConfState.Voters.Single()));
        Assert.Equal(
            9UL,
            ConfChange.Decode(EntryType.ConfChangeV2, Convert.FromHexString(unknown + Nested("12", "1009"))).NodeId);

        string Nested(string tag, string content) => $"{tag}{(unknown.Length + content.Length) / 2:X2}{unknown}{content}";
    }

    [Fact]
    public void Packed_IDs_and_explicit_defaults_are_read()
    {
        Message message = MessageCodec.Decode(Convert.FromHexString("0807" + "4A0912070A05" + "0A0301AC02" + "5000"));
        Assert.Equal([1UL, 300UL], message.Snapshot!.Metadata.ConfState.Voters);
        Assert.False(message.Reject);
    }
}
