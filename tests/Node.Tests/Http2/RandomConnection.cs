using System.Net;
using System.Net.Sockets;
using WebEtcd.Http2;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Http2;

/// <summary>Sends <see cref="RandomFrames"/> in random pieces, damages some of them on every second connection, and disconnects.</summary>
/// <param name="onFrame">Called for each frame from the server.</param>
internal sealed class RandomConnection(int seed, Action<Http2Frame> onFrame)
{
    private readonly Random _random = new(seed);
    private volatile TaskCompletionSource? _pingAnswer;

    public async Task RunAsync(IPEndPoint plain, IPEndPoint encrypted)
    {
        bool isEncrypted = _random.Next(4) == 0;
        bool isCut = _random.Next(2) == 0;
        await using FrameClient client = await FrameClient.ConnectAsync(isEncrypted ? encrypted : plain, isEncrypted);
        Task reading = ReadAsync(client);
        try
        {
            await SendAsync(client, new RandomFrames(_random, isEncrypted), reading);
            if (isCut)
            {
                client.Cut();
            }
            else
            {
                client.StopSending();
            }
        }
        catch (Exception error) when (error is IOException or SocketException)
        {
            // The server has closed the connection.
        }

        await reading;
    }

    private async Task SendAsync(FrameClient client, RandomFrames generator, Task reading)
    {
        IReadOnlyList<SentFrame> frames = generator.Generate();
        int firstDamaged = _random.Next(2 * frames.Count);
        List<byte> unsent = [];
        for (int i = 0; i < frames.Count; i++)
        {
            bool isDamaged = i == firstDamaged || (i > firstDamaged && _random.Next(10) == 0);
            unsent.AddRange(isDamaged ? generator.Damage(frames[i]) : RandomFrames.Encode(frames[i]));

            // Waiting for a ping's answer lets the requests make progress. After damage, the server may not see it as a ping.
            if (frames[i].Type == Http2FrameType.Ping && i < firstDamaged)
            {
                var answer = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                _pingAnswer = answer;
                await SendInPiecesAsync(client, [.. unsent]);
                unsent.Clear();
                await Task.WhenAny(answer.Task, reading).Soon();
            }
        }

        await SendInPiecesAsync(client, [.. unsent]);
    }

    private async Task SendInPiecesAsync(FrameClient client, byte[] bytes)
    {
        for (int sent = 0; sent < bytes.Length;)
        {
            int size = Math.Min(bytes.Length - sent, 1 + _random.Next(1 << _random.Next(17)));
            await client.SendBytesAsync(bytes.AsMemory(sent, size));
            sent += size;
            await Task.Yield();
        }
    }

    /// <summary>Ends with the connection. Throws if the server neither sends nor closes.</summary>
    private async Task ReadAsync(FrameClient client)
    {
        try
        {
            while (await client.ReceiveAsync(null) is var (frame, _))
            {
                onFrame(frame);
                if (frame.Type == Http2FrameType.Ping)
                {
                    _pingAnswer?.TrySetResult();
                }
            }
        }
        catch (ObjectDisposedException)
        {
            // This side has cut the connection.
        }
    }
}
