using WebEtcd.Shared.Foundation;

namespace WebEtcd.Node.Logs;

/// <summary>Runs the reads of the dashboard's archive one at a time, so that long or hanging reads occupy only one thread. Thread-safe.</summary>
internal sealed class ArchiveReader(OpenWaits disk) : IDisposable
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(250);

    private readonly SemaphoreSlim _turn = new(1, 1);

    /// <summary>Returns null if the disk fails or hangs. The log and the findings report that.</summary>
    public async Task<T?> TryReadAsync<T>(Func<T> read)
        where T : class
    {
        while (!await _turn.WaitAsync(CheckInterval))
        {
            if (disk.IsHanging)
            {
                return null;
            }
        }

        Task<T?> reading = LongWork.RunAsync(() => ReadInTurn(read));
        while (await Task.WhenAny(reading, Task.Delay(CheckInterval)) != reading)
        {
            if (disk.IsHanging)
            {
                return null;
            }
        }

        return await reading;
    }

    public void Dispose() => _turn.Dispose();

    private T? ReadInTurn<T>(Func<T> read)
        where T : class
    {
        try
        {
            return read();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return null;
        }
        finally
        {
            _turn.Release();
        }
    }
}
