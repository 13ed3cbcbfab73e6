using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using WebEtcd.Shared.Memory;

namespace WebEtcd.Storage.Disk;

/// <summary>Reads from the disk without the page cache (O_DIRECT), which the runtime does not offer.</summary>
internal static unsafe partial class LinuxDirectRead
{
    /// <summary>Offset, length and memory address of a direct read are multiples of this.</summary>
    private const int Alignment = 4096;

    private const int CloseOnExec = 0x80000; // O_CLOEXEC
    private const int NoWait = 8; // RWF_NOWAIT
    private const int TryAgain = 11;

    private static volatile bool s_isUnavailable = !OperatingSystem.IsLinux() || RuntimeInformation.ProcessArchitecture is not (Architecture.X64 or Architecture.Arm64);

    private static int Direct => RuntimeInformation.ProcessArchitecture == Architecture.Arm64 ? 0x10000 : 0x4000; // O_DIRECT

    /// <inheritdoc cref="IDiskFile.IsMissingInCache"/>
    internal static bool IsMissingInCache(SafeFileHandle file, long offset, int length)
    {
        try
        {
            // One byte stands for the range. It lies in the second half, because the kernel may have read ahead into the first. It is chosen by chance, because newer
            // kernels cache the byte that was asked for.
            long sample = offset + Random.Shared.Next(length / 2, length);
            byte target;
            var vector = new IoVector(&target, 1);
            return !s_isUnavailable && ReadVectors(file, &vector, 1, sample, NoWait) < 0 && Marshal.GetLastPInvokeError() == TryAgain;
        }
        catch (Exception e) when (e is DllNotFoundException or EntryPointNotFoundException or ObjectDisposedException)
        {
            s_isUnavailable |= e is not ObjectDisposedException;
            return false;
        }
    }

    /// <inheritdoc cref="IDiskFile.TryReadUncached"/>
    internal static bool TryRead(SafeFileHandle file, long offset, Span<byte> buffer)
    {
        using SafeFileHandle? direct = s_isUnavailable ? null : OpenAgain(file);
        return direct is not null && TryReadAligned(direct, offset, buffer);
    }

    /// <summary>Opens the file by its descriptor, because it may have been renamed. Null if it is closed, or if its file system has no direct reads.</summary>
    private static SafeFileHandle? OpenAgain(SafeFileHandle file)
    {
        try
        {
            // The reference keeps another file from getting the descriptor's number meanwhile.
            bool isReferenced = false;
            file.DangerousAddRef(ref isReferenced);
            int descriptor = UnixSync.Open($"/proc/self/fd/{file.DangerousGetHandle()}", Direct | CloseOnExec);
            file.DangerousRelease();
            return descriptor < 0 ? null : new SafeFileHandle(descriptor, ownsHandle: true);
        }
        catch (ObjectDisposedException)
        {
            return null;
        }
    }

    private static bool TryReadAligned(SafeFileHandle direct, long offset, Span<byte> buffer)
    {
        int skipped = (int)(offset % Alignment);
        int length = (skipped + buffer.Length + Alignment - 1) / Alignment * Alignment;
        byte[] memory = BufferPool.OfProcess.Rent(length + Alignment);
        bool isComplete;
        fixed (byte* start = memory)
        {
            byte* aligned = start + (-(nint)start & (Alignment - 1));
            isComplete = ReadAt(direct, aligned, (nuint)length, offset - skipped) >= skipped + buffer.Length;
            if (isComplete)
            {
                new ReadOnlySpan<byte>(aligned + skipped, buffer.Length).CopyTo(buffer);
            }
        }

        BufferPool.OfProcess.Return(memory);
        return isComplete;
    }

    [LibraryImport("libc", EntryPoint = "preadv2", SetLastError = true)]
    private static partial nint ReadVectors(SafeFileHandle descriptor, IoVector* vectors, int count, long offset, int flags);

    [LibraryImport("libc", EntryPoint = "pread")]
    private static partial nint ReadAt(SafeFileHandle descriptor, byte* buffer, nuint length, long offset);

    [StructLayout(LayoutKind.Sequential)]
    private readonly struct IoVector(byte* start, nuint length)
    {
        private readonly byte* _start = start;
        private readonly nuint _length = length;
    }
}
