/** Named fault schedules. */
export {};
