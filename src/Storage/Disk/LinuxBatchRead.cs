using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace WebEtcd.Storage.Disk;

/// <summary>
/// Reads many ranges of a file with one <c>io_submit</c>, which takes a third less CPU than a <c>pread</c> for each.
/// Unlike io_uring, the default filters of containers allow it. Unlike a mapping, it reports a disk error as a result.
/// </summary>
internal static unsafe partial class LinuxBatchRead
{
    /// <summary>The system limits the requests of all contexts together. Further threads read without one.</summary>
    private const int MaxContexts = 4;

    private const int Interrupted = 4;

    private static readonly (nint Setup, nint Destroy, nint Submit, nint GetEvents) s_calls =
        RuntimeInformation.ProcessArchitecture == Architecture.Arm64 ? (0, 1, 2, 4) : (206, 207, 209, 208);

    private static readonly Lock s_gate = new();
    private static readonly Stack<nint> s_idleContexts = new();

    /// <summary>A context that the system refuses, or that fails, is not replaced.</summary>
    private static int s_contextsLeft =
        OperatingSystem.IsLinux() && RuntimeInformation.ProcessArchitecture is Architecture.X64 or Architecture.Arm64 ? MaxContexts : 0;

    /// <inheritdoc cref="IDiskFile.TryReadMany"/>
    internal static bool TryRead(SafeFileHandle file, ReadOnlySpan<FileRead> reads, Span<byte> buffer)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(reads.Length, FileRead.MaxCount);
        Request* requests = stackalloc Request[reads.Length];
        Request** list = stackalloc Request*[reads.Length];
        bool isReferenced = false;
        try
        {
            // The reference keeps another file from getting the descriptor's number meanwhile.
            file.DangerousAddRef(ref isReferenced);
            fixed (byte* start = buffer)
            {
                for (int i = 0; i < reads.Length; i++)
                {
                    list[i] = requests + i;
                    requests[i] = default;
                    list[i]->Descriptor = (int)file.DangerousGetHandle();
                    list[i]->Target = start + reads[i].BufferStart;
                    list[i]->Offset = reads[i].Offset;

                    // The slice checks the bounds, which the kernel does not know.
                    list[i]->Length = buffer.Slice(reads[i].BufferStart, reads[i].Length).Length;
                }

                return TryTakeContext(out nint context) && TryRun(context, list, reads.Length);
            }
        }
        catch (Exception e) when (e is ObjectDisposedException or DllNotFoundException or EntryPointNotFoundException)
        {
            return false;
        }
        finally
        {
            if (isReferenced)
            {
                file.DangerousRelease();
            }
        }
    }

    private static bool TryTakeContext(out nint context)
    {
        lock (s_gate)
        {
            if (s_idleContexts.TryPop(out context) || s_contextsLeft == 0)
            {
                return context != 0;
            }

            s_contextsLeft--;
        }

        nint created = 0;
        context = Call(s_calls.Setup, FileRead.MaxCount, (nint)(&created), 0, 0, 0) == 0 ? created : 0;
        return context != 0;
    }

    /// <summary>Releases the context. Returns only when the kernel no longer writes to the buffer.</summary>
    private static bool TryRun(nint context, Request** list, int count)
    {
        Completion* completions = stackalloc Completion[count];
        nint running = Call(s_calls.Submit, context, count, (nint)list, 0, 0);
        int completeReads = 0;
        while (running > 0)
        {
            nint ended = Call(s_calls.GetEvents, context, running, running, (nint)completions, 0);
            if (ended < 0 && Marshal.GetLastPInvokeError() != Interrupted)
            {
                // This call waits for the remaining requests.
                _ = Call(s_calls.Destroy, context, 0, 0, 0, 0);
                return false;
            }

            for (int i = 0; i < ended; i++, running--)
            {
                completeReads += completions[i].Result == completions[i].Request->Length ? 1 : 0;
            }
        }

        lock (s_gate)
        {
            s_idleContexts.Push(context);
        }

        return completeReads == count;
    }

    [LibraryImport("libc", EntryPoint = "syscall", SetLastError = true)]
    private static partial nint Call(nint number, nint first, nint second, nint third, nint fourth, nint fifth);

    /// <summary><c>struct iocb</c>. With zeros in all other fields, it is a plain read.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 64)]
    private struct Request
    {
        [FieldOffset(20)]
        public int Descriptor;

        [FieldOffset(24)]
        public byte* Target;

        [FieldOffset(32)]
        public long Length;

        [FieldOffset(40)]
        public long Offset;
    }

    /// <summary><c>struct io_event</c>.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 32)]
    private struct Completion
    {
        [FieldOffset(8)]
        public Request* Request;

        /// <summary>The number of bytes, or a negative error number.</summary>
        [FieldOffset(16)]
        public long Result;
    }
}
