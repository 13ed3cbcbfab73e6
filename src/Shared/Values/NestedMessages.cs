using System.Buffers;
using Google.Protobuf;

namespace WebEtcd.Shared.Values;

/// <summary>Parses messages with transactions. Each level of those takes two messages, so protobuf's default limit of 100 is too low.</summary>
public static class NestedMessages
{
    /// <summary>For log entries and responses. A request must get a lower limit, or its entry could be too deep for the members.</summary>
    public const int MaxRecursion = 1000;

    /// <exception cref="InvalidProtocolBufferException">The message is invalid or too deep.</exception>
    public static T Parse<T>(MessageParser<T> parser, ReadOnlySequence<byte> message, int maxRecursion = MaxRecursion)
        where T : IMessage<T>
    {
        ArgumentNullException.ThrowIfNull(parser);
        try
        {
            return parser.ParseFrom(message);
        }
        catch (InvalidProtocolBufferException error) when (IsTooDeep(error))
        {
            // Only the stream parser accepts a higher limit, but it allocates 4 KB for each message.
            using var stream = new ReadOnlySequenceStream(message);
            using var input = CodedInputStream.CreateWithLimits(stream, int.MaxValue, maxRecursion);
            return parser.ParseFrom(input);
        }
    }

    /// <summary>The library has one type for all errors, so only the text tells.</summary>
    public static bool IsTooDeep(InvalidProtocolBufferException error) => error?.Message.Contains("levels of nesting", StringComparison.Ordinal) == true;
}
