using System.Security.Cryptography;
using Google.Protobuf;
using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Differential.Operations;

namespace WebEtcd.SystemTests.Differential.Streams;

/// <summary>Turns the messages of a stream into text that can be compared, with one line for each message.</summary>
internal static class Transcript
{
    private const int MaxLineLength = 4000;

    /// <param name="allowed">The only difference that is removed; null for none.</param>
    public static string Of(Server server, List<IMessage> messages, StreamDifference? allowed)
    {
        // etcd breaks this rule beyond 1,000 revisions.
        string? violation = server.Node.Program.Name == "etcd" ? null : FindWrongHeader([.. messages.OfType<WatchResponse>()]);
        return violation ?? string.Join('\n', (allowed?.Remove(messages) ?? messages).Select(LineOf));
    }

    /// <summary>No response with events or progress may name a revision whose events are still to come. Fragments have one header.</summary>
    private static string? FindWrongHeader(WatchResponse[] responses)
    {
        for (int i = 0; i < responses.Length; i++)
        {
            WatchResponse response = responses[i];
            WatchResponse? next = responses.Skip(i + 1)
                .TakeWhile(later => !later.Created)
                .FirstOrDefault(later => later.Events.Count > 0 && (response.WatchId == -1 || later.WatchId == response.WatchId));
            bool isWrong = response.Fragment
                ? next?.Header.Revision != response.Header.Revision
                : !response.Created && !response.Canceled && next?.Events[0].Kv.ModRevision <= response.Header.Revision;
            if (isWrong)
            {
                return $"response {i} has the wrong revision {response.Header.Revision}";
            }
        }

        return null;
    }

    private static string LineOf(IMessage message)
    {
        Comparable.Strip(message.Descriptor.FindFieldByName("header")?.Accessor.GetValue(message) as ResponseHeader);
        string text = message.ToString()!;
        return text.Length <= MaxLineLength
            ? text
            : $"{text[..200]} ... {text.Length} characters, {Convert.ToHexString(SHA256.HashData(message.ToByteArray()))}";
    }
}
