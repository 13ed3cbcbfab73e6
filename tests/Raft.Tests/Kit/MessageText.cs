namespace WebEtcd.Raft.Tests;

/// <summary>Prints every field of a message, so that two messages are equal if their texts are.</summary>
internal static class MessageText
{
    public static string Of(Message message) =>
        $"{message.Type} {message.From}>{message.To} term {message.Term} at {message.LogTerm}/{message.Index} "
        + $"commit {message.Commit} vote {message.Vote} reject {message.Reject} hint {message.RejectHint} "
        + $"context {Hex(message.Context)} [{string.Join(", ", message.Entries.Select(Of))}] {Of(message.Snapshot)}";

    public static string Of(ConfState members) =>
        $"voters {string.Join(' ', members.Voters)} learners {string.Join(' ', members.Learners)}";

    private static string Of(Entry entry) => $"{entry.Term}/{entry.Index} {entry.Type} {Hex(entry.Data)}";

    private static string Of(Snapshot? snapshot) =>
        snapshot is { Metadata: var last } ? $"{last.Term}/{last.Index} {Of(last.ConfState)} {Hex(snapshot.Data)}" : "";

    private static string Hex(ReadOnlyMemory<byte> bytes) => Convert.ToHexString(bytes.Span);
}
